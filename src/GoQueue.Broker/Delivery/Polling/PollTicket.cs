using GoQueue.Metadata;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>One poll's state in a <see cref="GroupDispatcher"/>. Guarded by the dispatcher's lock.</summary>
internal sealed class PollTicket
{
    public PollQueue? Queue { get; set; }

    /// <summary>Set while the poll is in its queue.</summary>
    public LinkedListNode<PollTicket>? Node { get; set; }

    /// <summary>The dispatcher's event count when the poll first waited; 0 before that.</summary>
    public long ArrivedAt { get; set; }

    public TaskCompletionSource? Woken { get; set; }

    /// <summary>Returns whether an image gives the poll other partitions.</summary>
    public Func<MetadataImage, bool>? IsOutdated { get; set; }

    /// <summary>Whether a topic that has none of the poll's partitions can give it some.</summary>
    public bool MayGainTopics { get; set; }

    /// <summary>The partition for which the poll was woken. No other poll is woken for the same work meanwhile.</summary>
    public PartitionEntry? Claim { get; set; }

    public bool WasWoken { get; set; }

    public bool IsWalking { get; set; }

    /// <summary>The partitions of the current walk. A response lists each partition once.</summary>
    public HashSet<PartitionEntry> Visited { get; } = [];

    /// <summary>Ready partitions that cannot serve this poll's consumer now, and so wake other polls.</summary>
    public List<PartitionEntry> Excluded { get; } = [];
}
