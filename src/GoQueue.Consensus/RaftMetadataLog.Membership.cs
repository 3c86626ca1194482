using GoQueue.Consensus.Core;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Quorum;
using static GoQueue.Consensus.LeaderCalls;

namespace GoQueue.Consensus;

/// <content>Membership changes and leadership transfer. The leader executes them; other nodes forward them.</content>
public sealed partial class RaftMetadataLog
{
    private const int MaxOpenAdmin = 100;

    private readonly List<AdminRequest> admin = [];
    private TimeSpan retryAdminAt;

    public ValueTask<Error?> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken) =>
        AdministerAsync(new QuorumRequest.Transfer(target), cancellationToken);

    public async ValueTask<Error?> AddLearnerAsync(QuorumMember member, CancellationToken cancellationToken) =>
        MemberRules.Validate(member)
        ?? await AdministerAsync(new QuorumRequest.Change(new MembershipChange.AddLearner(member)), cancellationToken);

    public ValueTask<Error?> PromoteAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        AdministerAsync(new QuorumRequest.Change(new MembershipChange.Promote(node, incarnation)), cancellationToken);

    public ValueTask<Error?> DemoteAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        AdministerAsync(new QuorumRequest.Change(new MembershipChange.Demote(node, incarnation)), cancellationToken);

    public ValueTask<Error?> RemoveAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        AdministerAsync(new QuorumRequest.Change(new MembershipChange.Remove(node, incarnation)), cancellationToken);

    private async ValueTask<Error?> AdministerAsync(QuorumRequest what, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        AdminRequest request = new(what, Now() + options.RequestTimeout);
        return PostRequest(() => QueueAdmin(request)) is { } error
            ? error
            : await request.Completion.Task.UnlessCancelledAsync(cancellationToken);
    }

    private void QueueAdmin(AdminRequest request)
    {
        if (admin.Count >= MaxOpenAdmin)
        {
            request.End(new Error(ErrorCode.Overloaded, $"the limit of {admin.Count} pending quorum changes is reached"));
            return;
        }

        admin.Add(request);
    }

    private void MoveAdmin()
    {
        foreach (AdminRequest request in admin)
        {
            if (request.State != AdminState.Waiting)
            {
                continue;
            }

            if (core.Role == RaftRole.Leader)
            {
                Administer(request);
            }
            else if (request.IsRemote)
            {
                request.End(NotController());
            }
            else if (core.Leader is { } leader && leader != self && environment.Peers is { } peers && turnTime >= retryAdminAt)
            {
                request.State = AdminState.Forwarded;
                TimeSpan timeout = TimeSpan.FromTicks(Math.Max(1, (request.Deadline - turnTime).Ticks));
                environment.Tasks.Observe(ForwardAdminAsync(peers, leader.Node, request, timeout), "forwarding a quorum change");
            }
        }
    }

    private void Administer(AdminRequest request)
    {
        if (request.Request is QuorumRequest.Transfer transfer)
        {
            BeginTransfer(request, transfer.Target);
            return;
        }

        MembershipChange change = ((QuorumRequest.Change)request.Request).What;
        if (core.Check(change) is { } error)
        {
            if (error.Code is not (ErrorCode.MetadataUnavailable or ErrorCode.NotController))
            {
                request.End(error);
            }

            return; // Otherwise retried until the request times out.
        }

        long last = core.Log.LastIndex;
        Step(new RaftInput.Change(change));
        if (core.Log.LastIndex == last)
        {
            request.End(core.Check(change)); // The change is already in effect, or is no longer allowed.
            return;
        }

        request.State = AdminState.Deciding;
        request.Index = core.Log.LastIndex;
        request.Term = core.Term;
    }

    private void BeginTransfer(AdminRequest request, NodeId target)
    {
        if (target == self.Node)
        {
            request.End(null);
        }
        else if (core.Configuration.Find(target) is not { } member)
        {
            request.End(new Error(ErrorCode.UnknownNode, $"node {target} is not a member of the metadata quorum"));
        }
        else if (!core.Configuration.IsVoter(MemberId.Of(member)))
        {
            request.End(new Error(ErrorCode.InvalidArgument, $"node {target} is a learner and cannot become the leader"));
        }
        else
        {
            Step(new RaftInput.Transfer(MemberId.Of(member)));
            request.State = AdminState.HandingOver;
        }
    }

    private async Task ForwardAdminAsync(IPeerTransport peers, NodeId leader, AdminRequest request, TimeSpan timeout)
    {
        Result<long> response = await CallAsync(peers, leader, PeerMessageKind.QuorumAdmin, PeerCalls.WriteAdmin(request.Request), timeout);
        Post(() => EndForwardedAdmin(request, response));
    }

    private void EndForwardedAdmin(AdminRequest request, Result<long> response)
    {
        if (request.State != AdminState.Forwarded)
        {
            return; // The request has already timed out.
        }

        // Retrying is safe because membership changes are idempotent.
        bool isWorthRepeating =
            !response.IsOk
            && response.Error.Code
                is ErrorCode.NotController
                    or ErrorCode.MetadataUnavailable
                    or ErrorCode.Unreachable
                    or ErrorCode.ShuttingDown
                    or ErrorCode.StorageFailure
                    or ErrorCode.OutcomeUnknown
                    or ErrorCode.Overloaded;
        if (isWorthRepeating)
        {
            request.WasTried = true;
            request.State = AdminState.Waiting;
            retryAdminAt = turnTime + RetryDelay;
        }
        else
        {
            request.End(response.IsOk ? null : response.Error);
        }
    }

    private void SettleAdmin(AdminRequest request)
    {
        if (request.State == AdminState.Deciding)
        {
            if (core.Log.TermAt(request.Index) != request.Term)
            {
                request.WasTried = true;
                request.State = AdminState.Waiting; // Another leader overwrote the entry; retrying is safe.
            }
            else if (core.Commit >= request.Index)
            {
                request.End(null);
            }
        }
        else if (request.State == AdminState.HandingOver)
        {
            NodeId target = ((QuorumRequest.Transfer)request.Request).Target;
            bool isGivenUp = core.Role == RaftRole.Leader ? core.TransferTarget is null : core.Leader is { } other && other.Node != target;
            if (core.Leader?.Node == target)
            {
                request.End(null);
            }
            else if (isGivenUp)
            {
                string detail = $"node {target} did not become the leader of the metadata quorum in time";
                request.End(new Error(ErrorCode.Timeout, detail));
            }
        }
    }

    private void EndAdmin(Error error)
    {
        foreach (AdminRequest request in admin)
        {
            bool isOpen = request.WasTried || request.State is AdminState.Deciding or AdminState.Forwarded or AdminState.HandingOver;
            request.End(
                isOpen
                    ? new Error(ErrorCode.OutcomeUnknown, "the node stopped while the change was being committed; it may still take effect")
                    : error
            );
        }

        admin.Clear();
    }
}
