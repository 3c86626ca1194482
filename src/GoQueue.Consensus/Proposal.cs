using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Consensus;

/// <summary>
/// A command from this node that is waiting to commit. It may be sent to several successive leaders with the same sequence number, and is
/// applied once.
/// </summary>
internal sealed class Proposal(MetadataCommand command, ReadOnlyMemory<byte> encoded, TimeSpan deadline)
{
    // Continuations are asynchronous so that callers never run on the committing thread.
    private readonly TaskCompletionSource<Result<MetadataOutcome>> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public MetadataCommand Command { get; } = command;

    public ReadOnlyMemory<byte> Encoded { get; } = encoded;

    /// <summary>The time, on the loop's clock, at which the proposal times out. Its outcome may then be unknown.</summary>
    public TimeSpan Deadline { get; } = deadline;

    /// <summary>The sequence number, assigned on enqueue; at least 1.</summary>
    public long Sequence { get; set; }

    /// <summary>The number of times that the proposal was sent to a leader. Distinguishes stale responses from the latest one.</summary>
    public int Attempts { get; set; }

    /// <summary>The number of attempts that may have reached a leader's log. If above 0, the proposal may still take effect.</summary>
    public int PossibleAppends { get; set; }

    /// <summary>True if a leader has the proposal or it is in flight; false while it is queued.</summary>
    public bool IsInFlight { get; set; }

    /// <summary>The log index if this node appended the proposal as leader; otherwise 0.</summary>
    public long Index { get; set; }

    /// <summary>The result of applying the command. It is returned only after the image that reflects it is published.</summary>
    public MetadataOutcome? Outcome { get; set; }

    public Task<Result<MetadataOutcome>> Completion => completion.Task;

    /// <summary>The size that counts towards the group commit limit.</summary>
    public int Size => Encoded.Length + 128;

    public void Complete(Result<MetadataOutcome> result) => completion.TrySetResult(result);

    public void Reject(ErrorCode code, string detail) => Complete(new Error(code, detail));
}
