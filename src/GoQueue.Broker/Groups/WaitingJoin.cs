using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>A pending join request.</summary>
/// <param name="member">The joining member, which has no number yet.</param>
internal sealed class WaitingJoin(MemberImage member, TimeSpan arrived, CancellationToken cancelled)
{
    private readonly TaskCompletionSource<Result<GroupAnswer>> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public MemberImage Member { get; } = member;

    public TimeSpan Arrived { get; } = arrived;

    /// <summary>Cancelled when the caller stops waiting for the response.</summary>
    public CancellationToken Cancelled { get; set; } = cancelled;

    public Task<Result<GroupAnswer>> Answer => answer.Task;

    public void Complete(Result<GroupAnswer> result) => answer.TrySetResult(result);
}
