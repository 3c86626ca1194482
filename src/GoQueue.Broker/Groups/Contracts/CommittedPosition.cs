using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Next">The committed offset: all messages below it are processed.</param>
public readonly record struct CommittedPosition(TopicPartition Partition, Offset Next)
{
    /// <summary>In responses, the value of <see cref="GroupPartition.Done"/>.</summary>
    public Offset Done { get; init; }

    /// <summary>In responses, whether an open transaction may change the offset.</summary>
    public bool IsUndecided { get; init; }
}
