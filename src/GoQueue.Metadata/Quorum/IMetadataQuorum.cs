using GoQueue.Core;

namespace GoQueue.Metadata.Quorum;

/// <summary>
/// The metadata quorum: leadership, linearizable reads and membership. Implemented by the same object as <see cref="IMetadataLog"/>. All
/// members are thread-safe.
/// </summary>
/// <remarks>
/// Mutating calls work on any node, which forwards them to the leader. Besides their own errors, all can fail with
/// <c>MetadataUnavailable</c> (no leader is known, it timed out, or it has not yet committed in its term; retry), <c>OutcomeUnknown</c>
/// (the change may still commit; check <see cref="Status"/>) or <c>ShuttingDown</c>.
/// </remarks>
public interface IMetadataQuorum
{
    /// <summary>The current status. Cheap to read; read it once per decision.</summary>
    QuorumStatus Status { get; }

    /// <summary>
    /// While set, this node gives up the leadership and starts no election, but still votes. It does not depend on the disk. A sole voter
    /// keeps leading.
    /// </summary>
    void Abstain(bool abstains) { }

    /// <summary>
    /// Completes when <see cref="QuorumStatus.Sequence"/> exceeds <paramref name="seen"/>, after a change of the leader, term, local role
    /// or membership. Changes may be coalesced. Lease expiry does not complete the wait, so code that acts as the leader must check the
    /// status.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The log was closed.</exception>
    ValueTask WaitForStatusChangeAsync(long seen, CancellationToken cancellationToken);

    /// <summary>
    /// Waits until the local image reflects everything committed in the cluster before the call. The leader confirms its leadership with a
    /// majority during the call, or relies on its lease. Returns that image's version; any later image is also valid.
    /// </summary>
    ValueTask<Result<long>> ReadIndexAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Transfers leadership to a voter once its log has caught up. Returns null when the target is the leader. Errors: <c>UnknownNode</c>,
    /// <c>InvalidArgument</c> (the target is a learner), <c>Timeout</c> (the old leader remains).
    /// </summary>
    ValueTask<Error?> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken);

    /// <summary>
    /// Adds a non-voting member. Returns null once committed, or if the node is already a member with the same incarnation and address.
    /// Fails with <c>PreconditionFailed</c> if, for example, another incarnation with the same node id has not been removed.
    /// </summary>
    ValueTask<Error?> AddLearnerAsync(QuorumMember member, CancellationToken cancellationToken);

    /// <summary>
    /// Promotes a learner to voter. Returns null once committed, or if it is already a voter. Errors: <c>UnknownNode</c>,
    /// <c>PreconditionFailed</c> (not caught up, another change in progress, wrong incarnation, or voter limit reached).
    /// </summary>
    ValueTask<Error?> PromoteAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken);

    /// <summary>
    /// Permanently removes a voter or learner. Returns null once committed, or if it is not a member. A leader that removes itself steps
    /// down after the commit. Errors: <c>PreconditionFailed</c> (another change in progress, wrong incarnation, or last voter).
    /// </summary>
    ValueTask<Error?> RemoveAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken);

    /// <summary>
    /// Turns a voter into a learner. Returns null once committed, or if the node is not a voter. Errors: <c>PreconditionFailed</c>
    /// (another change in progress, or last voter).
    /// </summary>
    ValueTask<Error?> DemoteAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken);
}
