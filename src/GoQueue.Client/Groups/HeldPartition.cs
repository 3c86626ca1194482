using GoQueue.Threading;

namespace GoQueue.Client.Groups;

/// <summary>A consumer's state for one partition. Each new assignment of the partition gets a new instance.</summary>
internal sealed class HeldPartition(PartitionName name)
{
    private readonly TaskCompletionSource revoked = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public PartitionName Name => name;

    /// <summary>The ID of the messages' topic; null before the first message. A re-created topic has a different ID.</summary>
    public string? TopicId { get; set; }

    /// <summary>Whether messages arrived although the partition is not assigned to this member.</summary>
    public bool IsForeign { get; init; }

    /// <summary>Whether delivery from this partition has stopped.</summary>
    public bool IsRevoked => Revoked.IsCompleted;

    public Task Revoked => revoked.Task;

    /// <summary>Set when a message of a revoked partition was settled.</summary>
    public AsyncSignal Settled { get; } = new();

    public PartitionCommits Commits { get; } = new();

    public void Revoke() => revoked.TrySetResult();
}
