using GoQueue.Core;

namespace GoQueue.Consensus;

internal enum AdminState
{
    Waiting,
    Forwarded,
    Deciding,
    HandingOver,
    Ended,
}

/// <summary>A pending request to change the quorum.</summary>
internal sealed class AdminRequest(QuorumRequest what, TimeSpan deadline, bool isRemote = false)
{
    public QuorumRequest Request { get; } = what;

    public TimeSpan Deadline { get; } = deadline;

    public bool IsRemote { get; } = isRemote;

    public TaskCompletionSource<Error?> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public AdminState State { get; set; }

    /// <summary>True if an earlier attempt may have been committed.</summary>
    public bool WasTried { get; set; }

    public long Index { get; set; }

    public long Term { get; set; }

    public void End(Error? error)
    {
        State = AdminState.Ended;
        Completion.TrySetResult(error);
    }
}
