using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>Keeps messages that could not be worked on.</summary>
internal interface IDeadLetters
{
    /// <summary>
    /// Stores copies of the messages and settles them, in one transaction: both are done or neither is, whichever node dies meanwhile. None when it is committed. After any other answer the partition's
    /// fold says what became of it, once the transaction has ended there.
    /// </summary>
    ValueTask<Error> MoveAsync(ILeaderPartition source, GivenUp messages);

    /// <summary>A leadership begins: what the one before has begun to move stays where it is, unless it was committed.</summary>
    /// <param name="open">Transactions that have a say in what a group has done in the partition.</param>
    void TakeOver(ILeaderPartition source, IReadOnlyList<ProducerIdentity> open);
}

/// <summary>Messages of one group that will not be delivered again.</summary>
/// <param name="Group">Its name.</param>
/// <param name="Reason">For whoever looks at the letters.</param>
/// <param name="SettleAsync">Settles them as a part of the transaction.</param>
internal sealed record GivenUp(MessageRun Run, string Group, string Reason, Func<ProducerIdentity, ValueTask<Error>> SettleAsync);
