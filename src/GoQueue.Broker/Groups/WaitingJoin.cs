using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>A pending join request.</summary>
/// <param name="member">The joining member, which has no number yet.</param>
internal sealed class WaitingJoin(MemberImage member, TimeSpan arrived, CancellationToken cancelled)
{
    private readonly TaskCompletionSource<Result<GroupCallResponse>> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public MemberImage Member { get; } = member;

    public TimeSpan Arrived { get; } = arrived;

    /// <summary>Cancelled when the caller stops waiting for the response.</summary>
    public CancellationToken Cancelled { get; set; } = cancelled;

    public Task<Result<GroupCallResponse>> Response => completion.Task;

    public void Complete(Result<GroupCallResponse> result) => completion.TrySetResult(result);
}
