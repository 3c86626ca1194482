using GoQueue.Core;

namespace GoQueue.Consensus;

/// <summary>A linearizable read. It waits for a confirmed read index, and then until that index is applied.</summary>
internal sealed class ReadRequest(TimeSpan deadline, bool isRemote)
{
    public TaskCompletionSource<Result<long>> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TimeSpan Deadline { get; } = deadline;

    /// <summary>True if another node sent the read. That node receives the index and waits for its own state to reach it.</summary>
    public bool IsRemote { get; } = isRemote;

    public long Index { get; set; }
}
