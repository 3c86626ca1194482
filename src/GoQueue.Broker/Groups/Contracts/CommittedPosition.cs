using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Next">Everything before it is done.</param>
public readonly record struct CommittedPosition(TopicPartition Partition, Offset Next)
{
    /// <summary>Where that is answered: as <see cref="GroupPartition.Done"/>.</summary>
    public Offset Done { get; init; }

    /// <summary>Where that is answered: an open transaction may move it.</summary>
    public bool IsUndecided { get; init; }
}
