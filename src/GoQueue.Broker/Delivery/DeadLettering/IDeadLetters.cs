using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.DeadLettering;

/// <summary>Moves unprocessable messages to dead-letter topics.</summary>
internal interface IDeadLetters
{
    /// <summary>
    /// Copies and settles the messages atomically, in one transaction. Returns None on commit. After an error, the partition state shows
    /// the outcome once the transaction has ended.
    /// </summary>
    ValueTask<Error> MoveAsync(ILeaderPartition source, DeadLetterRun messages);

    /// <summary>Aborts the previous leader's uncommitted move. Call on becoming leader.</summary>
    /// <param name="open">Open transactions that affect a group's state in the partition.</param>
    void TakeOver(ILeaderPartition source, IReadOnlyList<ProducerIdentity> open);
}

/// <summary>Messages that one group dead-letters.</summary>
/// <param name="Group">The group name.</param>
/// <param name="Reason">The reason recorded in the dead-lettered messages.</param>
/// <param name="SettleAsync">Settles them as a part of the transaction.</param>
internal sealed record DeadLetterRun(MessageRun Run, string Group, string Reason, Func<ProducerIdentity, ValueTask<Error>> SettleAsync)
{
    /// <summary>How many of the messages no longer existed when they were copied.</summary>
    public int Missing { get; set; }
}
