using GoQueue.Threading;

namespace GoQueue.Client.Groups;

/// <summary>A consumer's state for one partition. Each new assignment of the partition gets a new instance.</summary>
internal sealed class HeldPartition(PartitionName name)
{
    private volatile bool isRevoked;
    private long done = -1;

    public PartitionName Name => name;

    /// <summary>The ID of the messages' topic; null before the first message. A re-created topic has a different ID.</summary>
    public string? TopicId { get; set; }

    /// <summary>Whether messages arrived although the partition is not assigned to this member.</summary>
    public bool IsForeign { get; init; }

    /// <summary>Whether delivery from this partition has stopped.</summary>
    public bool IsRevoked => isRevoked;

    /// <summary>Set when a message of a revoked partition was settled.</summary>
    public AsyncSignal Settled { get; } = new();

    /// <summary>With automatic commits, everything before this offset is done; -1 when nothing was read.</summary>
    public long Done
    {
        get => Interlocked.Read(ref done);
        set => Interlocked.Exchange(ref done, value);
    }

    /// <summary>The last auto-committed offset.</summary>
    public long Committed { get; set; } = -1;

    public void Revoke() => isRevoked = true;
}
