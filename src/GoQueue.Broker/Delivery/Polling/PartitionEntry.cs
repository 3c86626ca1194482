using GoQueue.Broker.Delivery.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>What a <see cref="GroupDispatcher"/> knows about one partition. Guarded by the dispatcher's lock.</summary>
internal sealed class PartitionEntry(TopicPartition partition)
{
    /// <summary>The index in <see cref="Turns"/> of the visits that leave the choice of the lane to the partition.</summary>
    public const int AnyLane = 5;

    public TopicPartition Partition => partition;

    public Readiness Readiness { get; set; } = new(LeaderEpoch.None, 0, 0, IsThrottled: false);

    /// <summary>The dispatcher's event count when <see cref="Readiness"/> was last set.</summary>
    public long UpdatedAt { get; set; }

    /// <summary>The failure of the last request, if no report has followed.</summary>
    public Error Error { get; set; }

    /// <summary>When the leader is asked again while polls wait.</summary>
    public TimeSpan RefreshAt { get; set; } = TimeSpan.MinValue;

    /// <summary>The leader epoch in the metadata when the leader was last asked.</summary>
    public LeaderEpoch AskedIn { get; set; } = LeaderEpoch.None;

    /// <summary>The last request that a leader below format level 3 could not serve. Such a leader sends no hints.</summary>
    public LeaseRequest? Unserved { get; set; }

    /// <summary>The polls that visit the partition or were woken for it.</summary>
    public int Visitors { get; set; }

    /// <summary>How many polls may be woken for the partition at a time. It grows while they find messages.</summary>
    public int Width { get; set; } = 1;

    /// <summary>The event count of the last visit, by lane.</summary>
    public long[] Turns { get; } = new long[AnyLane + 1];

    /// <summary>The number of queues that include the partition.</summary>
    public int Queues { get; set; }
}
