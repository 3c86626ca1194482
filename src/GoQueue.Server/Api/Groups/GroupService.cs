using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary><c>goqueue.v1.Groups</c> over gRPC: members, positions and administration. Each call translates and asks the broker once.</summary>
internal sealed partial class GroupService(BrokerPorts broker, MessageLeasing leasing, GroupMapping mapping, GroupDeletion deletion, TransactionLookup transactions, AccessGate access) : V1.Groups.GroupsBase
{
    [Needs(AccessActions.Consume, ResourceKind.Group)]
    [Needs(AccessActions.Consume, ResourceKind.Topic, "topics")]
    public override async Task<V1.GroupsJoinResponse> Join(V1.GroupsJoinRequest request, ServerCallContext context)
    {
        JoinRequest join = new(
            request.Group,
            request.Topics,
            GroupMapping.FromWire(request.Type),
            request.HasSessionTimeoutMs ? TimeSpan.FromMilliseconds(request.SessionTimeoutMs) : null,
            request.HasInstanceId ? request.InstanceId : null,
            GroupMapping.HostOf(context.GetHttpContext()))
        {
            Client = request.Client.Length > 0 ? request.Client : context.GetHttpContext().Request.Headers.UserAgent.ToString(),
            JoinId = request.HasJoinId ? request.JoinId : null,
            Assignor = request.Assignor switch
            {
                V1.Assignor.Range => Assignor.Range,
                V1.Assignor.RoundRobin => Assignor.RoundRobin,
                V1.Assignor.Single => Assignor.Single,
                _ => Assignor.Sticky,
            },
            Start = StartOf(request.Start),
            Order = OrderOf(request.Order),
        };
        return mapping.ToWire((await broker.Groups.JoinAsync(join, context.CancellationToken)).OrRefuse());
    }

    [Needs(AccessActions.Consume, ResourceKind.Group)]
    public override async Task<V1.GroupsHeartbeatResponse> Heartbeat(V1.GroupsHeartbeatRequest request, ServerCallContext context)
    {
        IReadOnlyList<TopicPartition>? owned = request.Owned is null ? null : mapping.Existing(request.Owned.Partitions.Select(static one => (one.Topic, one.Partition)));
        HeartbeatRequest heartbeat = new(request.Group, request.Member, request.Epoch, owned) { MaxWait = TimeSpan.FromMilliseconds(request.WaitMs) };
        Result<HeartbeatResult> assignment = await broker.Groups.HeartbeatAsync(heartbeat, context.CancellationToken);
        return access.RefuseAfterWait(context.GetHttpContext(), AccessActions.Consume, ResourceKind.Group, request.Group) is { } denied
            ? throw Refusal.Of(denied)
            : mapping.ToWire(assignment.OrRefuse());
    }

    [Needs(AccessActions.Consume, ResourceKind.Group)]
    public override async Task<V1.GroupsLeaveResponse> Leave(V1.GroupsLeaveRequest request, ServerCallContext context)
    {
        (await broker.Groups.LeaveAsync(request.Group, request.Member, context.CancellationToken)).OrRefuse();
        return new V1.GroupsLeaveResponse();
    }

    [Needs(AccessActions.Consume, ResourceKind.Group)]
    [Needs(AccessActions.Consume, ResourceKind.Topic, "offsets.topic")]
    [Needs(AccessActions.Publish, ResourceKind.Transaction, "transaction.transactionalId")]
    public override async Task<V1.GroupsCommitResponse> Commit(V1.GroupsCommitRequest request, ServerCallContext context)
    {
        MemberIdentity? member = request.HasMember ? new MemberIdentity(request.Member, request.Epoch) : null;
        IReadOnlyList<CommittedPosition> positions = mapping.Positions(request.Offsets.Select(static one => (one.Topic, (string?)one.TopicId, one.Partition, one.Offset))).OrRefuse();
        ProducerIdentity? transaction = await transactions.EnterAsync(request.Transaction, context.CancellationToken);
        (await broker.Groups.CommitAsync(new CommitRequest(request.Group, member, positions) { Transaction = transaction, Type = GroupMapping.FromWire(request.Type) }, context.CancellationToken)).OrRefuse();
        return new V1.GroupsCommitResponse();
    }

    [NeedsNoRight]
    public override async Task<V1.GroupsListResponse> List(V1.GroupsListRequest request, ServerCallContext context)
    {
        NamePage page = NamePage.Of(request.Search, request.HasPageSize ? request.PageSize : null, request.PageToken).OrRefuse();
        return GroupMapping.ToWire(context.GetHttpContext(), access, page, (await broker.Groups.ListAsync(context.CancellationToken)).OrRefuse());
    }

    [Needs(AccessActions.Describe, ResourceKind.Group)]
    public override async Task<V1.GroupsDescribeResponse> Describe(V1.GroupsDescribeRequest request, ServerCallContext context) =>
        mapping.ToWire((await broker.Groups.DescribeAsync(request.Group, context.CancellationToken)).OrRefuse());

    [Needs(AccessActions.Describe, ResourceKind.Group)]
    [Needs(AccessActions.Describe, ResourceKind.Topic)]
    public override async Task<V1.GroupsDescribeMessageResponse> DescribeMessage(V1.GroupsDescribeMessageRequest request, ServerCallContext context)
    {
        if (request.Offset is < 0 or >= long.MaxValue / 4)
        {
            throw Refusal.Of(ErrorCode.InvalidArgument, $"offset {request.Offset} is not a valid offset");
        }

        Offset offset = new(request.Offset);
        TopicPartition partition = mapping.Find(request.Topic, request.Partition).OrRefuse();
        V1.GroupsDescribeMessageResponse answer = GroupMapping.ToWire((await broker.Groups.DescribeMessagesAsync(request.Group, partition, offset, offset.Next, context.CancellationToken)).OrRefuse(), offset);
        if (answer.State == V1.GroupMessageState.Done && (await broker.Traces.FindSkipsAsync(partition, offset, context.CancellationToken)).FirstOrDefault(skip => skip.Group == request.Group) is { } reset)
        {
            (answer.SkippedAtMs, answer.SkippedBy) = (reset.Time.Value, reset.By ?? string.Empty);
        }

        return answer;
    }

    [NeedsNoRight]
    public override async Task<V1.GroupsPriorityStatsResponse> PriorityStats(V1.GroupsPriorityStatsRequest request, ServerCallContext context) =>
        GroupMapping.ToWire((await PriorityStatistics.ReadAsync(
            broker, access, context.GetHttpContext(), request.HasTopic ? request.Topic : null, request.HasGroup ? request.Group : null))
            .OrRefuse());

    [Needs(AccessActions.Delete, ResourceKind.Group)]
    public override Task<V1.GroupsDeleteResponse> Delete(V1.GroupsDeleteRequest request, ServerCallContext context) => deletion.DeleteAsync(context.GetHttpContext(), request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Group)]
    [Needs(AccessActions.Describe, ResourceKind.Topic)]
    public override async Task<V1.GroupsResetOffsetsResponse> ResetOffsets(V1.GroupsResetOffsetsRequest request, ServerCallContext context)
    {
        ResetTarget target = request.ToCase switch
        {
            V1.GroupsResetOffsetsRequest.ToOneofCase.Start => StartOf(request.Start) == GroupStart.Latest ? new ResetTarget.Latest() : new ResetTarget.Earliest(),
            V1.GroupsResetOffsetsRequest.ToOneofCase.Offset when request.Offset >= 0 => new ResetTarget.ToOffset(new Offset(request.Offset)),
            V1.GroupsResetOffsetsRequest.ToOneofCase.TimeMs when request.TimeMs >= 0 => new ResetTarget.ToTime(new UnixMillis(request.TimeMs)),
            _ when request.Planned.Count > 0 => new ResetTarget.Latest(), // not looked at
            _ => throw Refusal.Of(ErrorCode.InvalidArgument, "one of start, offset and time_ms is required, and it must not be negative"),
        };
        ResetOffsetsRequest reset = new(request.Group, request.Topic, target, request.DryRun)
        {
            Partition = request.HasPartition ? new PartitionIndex(request.Partition) : null,
            Planned = request.Planned.Count == 0 ? null : [.. request.Planned.Select(GroupMapping.FromWire)],
        };
        return GroupMapping.ToWire((await GroupReset.RunAsync(broker, context.GetHttpContext(), reset, context.CancellationToken)).OrRefuse());
    }

    [Needs(AccessActions.Alter, ResourceKind.Group)]
    public override Task<V1.GroupsPauseResponse> Pause(V1.GroupsPauseRequest request, ServerCallContext context) => GroupPause.ChangeAsync(broker, request, context.CancellationToken).AnswerAsync();

    private static GroupOrder? OrderOf(V1.GroupOrder order) => order switch
    {
        V1.GroupOrder.None => GroupOrder.None,
        V1.GroupOrder.Key => GroupOrder.Key,
        _ => null,
    };

    private static GroupStart StartOf(V1.GroupStart start) => start == V1.GroupStart.Latest ? GroupStart.Latest : GroupStart.Earliest;
}
