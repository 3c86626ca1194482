using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Groups;

/// <summary>Consecutive offsets that were leased together with the same attempt count.</summary>
/// <param name="Count">The number of offsets, each of which holds a message.</param>
/// <param name="Delivery">The unguessable delivery id.</param>
/// <param name="Attempt">1 for the first delivery of these messages to the group.</param>
public readonly record struct LeasedRange(Offset First, int Count, long Delivery, int Attempt)
{
    /// <summary>Set by the leader of an SQS queue.</summary>
    public ReceiveStamp? Stamp { get; init; }

    /// <summary>Whether a failure reaches the attempt limit. False below format level 6.</summary>
    public bool IsLastAttempt { get; init; }
}
