using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.DeadLettering;

/// <summary>Moves unprocessable messages to dead-letter topics.</summary>
internal interface IDeadLetters
{
    /// <summary>
    /// Copies and settles the messages atomically, in one transaction. Returns None on commit. After an error, the partition state shows
    /// the outcome once the transaction has ended.
    /// </summary>
    ValueTask<Error> MoveAsync(ILeaderPartition source, DeadLetterRun messages);

    /// <summary>Like <see cref="MoveAsync"/>, as a part of a client's transaction. It only stores the copies.</summary>
    ValueTask<Error> CopyAsync(ILeaderPartition source, DeadLetterRun messages, ProducerIdentity transaction);

    /// <summary>Aborts the previous leader's uncommitted move. Call on becoming leader.</summary>
    /// <param name="open">Open transactions that affect a group's state in the partition.</param>
    void TakeOver(ILeaderPartition source, IReadOnlyList<ProducerIdentity> open);
}

/// <summary>Messages that one group dead-letters.</summary>
/// <param name="Group">The group name.</param>
/// <param name="Reason">The reason recorded in the dead-lettered messages.</param>
/// <param name="SettleAsync">For a move: settles them as a part of the transaction, with their <see cref="Outcomes"/>.</param>
internal sealed record DeadLetterRun(
    MessageRun Run,
    string Group,
    string Reason,
    Func<ProducerIdentity, DeadLetterRun, ValueTask<Error>>? SettleAsync = null
)
{
    private readonly List<RangeOutcome> copies = [];

    /// <summary>How many of the messages no longer existed when they were copied.</summary>
    public int Missing => Run.Count - (int)copies.Sum(static range => range.End - range.First);

    /// <summary>Forgets the copies of an aborted transaction.</summary>
    public void BeginCopying() => copies.Clear();

    /// <summary>Records a stored copy. Call in offset order.</summary>
    public void Copied(Offset message, TopicPartition target, Offset copy)
    {
        RangeOutcome next = new(message, message.Next, OutcomeKind.DeadLettered) { DeadLetters = target, FirstCopy = copy };
        if (copies is [.., var last] && last.IsContinuedBy(next))
        {
            copies[^1] = last with { End = next.End };
        }
        else
        {
            copies.Add(next);
        }
    }

    /// <summary>Returns where each message was copied to, in offset order. A missing message has failed without a copy.</summary>
    public List<RangeOutcome> Outcomes()
    {
        List<RangeOutcome> outcomes = [];
        Offset next = Run.First;
        foreach (RangeOutcome copied in copies)
        {
            outcomes.AddRange([new(next, copied.First, OutcomeKind.Failed), copied]);
            next = copied.End;
        }

        outcomes.Add(new(next, Run.End, OutcomeKind.Failed));
        outcomes.RemoveAll(static range => range.First == range.End);
        return outcomes;
    }
}
