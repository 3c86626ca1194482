using GoQueue.Threading;

namespace GoQueue.Client.Groups;

/// <summary>A partition that messages come from, as long as they do: one that leaves and returns is another one.</summary>
internal sealed class HeldPartition(PartitionName name)
{
    private volatile bool isRevoked;
    private long done = -1;

    public PartitionName Name => name;

    /// <summary>Of the topic that its messages come from; null while none came. A topic made again under the same name is another one.</summary>
    public string? TopicId { get; set; }

    /// <summary>Messages came from it, and it is not ours.</summary>
    public bool IsForeign { get; init; }

    /// <summary>Nothing more is handed out of it.</summary>
    public bool IsRevoked => isRevoked;

    /// <summary>Set when a message of a revoked partition was settled.</summary>
    public AsyncSignal Settled { get; } = new();

    /// <summary>With automatic commits, everything before this offset is done; -1 when nothing was read.</summary>
    public long Done
    {
        get => Interlocked.Read(ref done);
        set => Interlocked.Exchange(ref done, value);
    }

    /// <summary>What of that was committed.</summary>
    public long Committed { get; set; } = -1;

    public void Revoke() => isRevoked = true;
}
