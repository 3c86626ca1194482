using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Api.Browsing;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>The handlers of the group calls: membership, offsets and administration.</summary>
internal sealed partial class GroupService(
    BrokerPorts broker,
    MessageLeasing leasing,
    PollAcknowledgements pollAcks,
    TimeProvider time,
    GroupMapping mapping,
    MessageStates states,
    TransactionLookup transactions,
    Authorizer access,
    AuditLog audit
)
{
    public async ValueTask<Result<V1.GroupsJoinResponse>> JoinAsync(
        V1.GroupsJoinRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        JoinRequest join = new(
            request.Group,
            request.Topics,
            GroupMapping.FromWire(request.Type),
            request.HasSessionTimeoutMs ? TimeSpan.FromMilliseconds(request.SessionTimeoutMs) : null,
            request.HasInstanceId ? request.InstanceId : null,
            GroupMapping.HostOf(http)
        )
        {
            Client = request.Client.Length > 0 ? request.Client : http.Request.Headers.UserAgent.ToString(),
            JoinId = request.HasJoinId ? request.JoinId : null,
            Owner = http.Caller().MemberOwner,
            SkipsTopic = access.SkippedTopics(http.Caller(), request.Topics),
            Assignor = GroupMapping.FromWire(request.Assignor),
            Start = StartOf(request.Start),
            Order = OrderOf(request.Order),
        };
        Error? rejection = await GroupAccess.AuthorizeMemberAsync(http, join.Group, join.JoinId, MemberUse.Remove)
            ?? await GroupAccess.AuthorizeMemberAsync(http, join.Group, join.InstanceId, MemberUse.Replace);
        if (rejection is { } denied)
        {
            return denied;
        }

        return mapping.ToWire((await broker.Api.Groups.JoinAsync(join, cancellationToken)).OrThrowRpc());
    }

    public async ValueTask<Result<V1.GroupsHeartbeatResponse>> HeartbeatAsync(
        V1.GroupsHeartbeatRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        if (await GroupAccess.AuthorizeMemberAsync(http, request.Group, request.Member, MemberUse.Act) is { } foreign)
        {
            return foreign;
        }

        IReadOnlyList<TopicPartition>? owned = request.Owned is null
            ? null
            : mapping.Existing(request.Owned.Partitions.Select(static one => (one.Topic, one.Partition)));
        HeartbeatRequest heartbeat = new(request.Group, request.Member, request.Epoch, owned)
        {
            MaxWait = TimeSpan.FromMilliseconds(request.WaitMs),
            SkipsTopic = access.SkippedTopics(http.Caller(), broker.Image, request.Group, request.Member),
        };
        Result<HeartbeatResult> assignment = await broker.Api.Groups.HeartbeatAsync(heartbeat, cancellationToken);
        return access.Reauthorize(http, AccessActions.Consume, ResourceKind.Group, request.Group) is { } denied
            ? throw GrpcErrors.Of(denied)
            : mapping.ToWire(assignment.OrThrowRpc());
    }

    public async ValueTask<Result<V1.GroupsLeaveResponse>> LeaveAsync(
        V1.GroupsLeaveRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        if (await GroupAccess.AuthorizeMemberAsync(http, request.Group, request.Member, MemberUse.Remove) is { } denied)
        {
            return denied;
        }

        (await broker.Api.Groups.LeaveAsync(request.Group, request.Member, cancellationToken)).OrThrowRpc();
        return new V1.GroupsLeaveResponse();
    }

    public async ValueTask<Result<V1.GroupsCommitResponse>> CommitAsync(
        V1.GroupsCommitRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        MemberIdentity? member = request.HasMember ? new MemberIdentity(request.Member, request.Epoch) : null;
        if (await GroupAccess.AuthorizeMemberAsync(http, request.Group, member?.Member, MemberUse.Act) is { } foreign)
        {
            return foreign;
        }

        if (request.KafkaSemantics || request.Offsets.Any(static one => one.Metadata.Length > 0))
        {
            V1.GroupsCommitResponse stored = (await KafkaCommit.RunAsync(request, broker, mapping, cancellationToken)).OrThrowRpc();
            audit.RecordAggregated(http.Caller(), "commit from outside the group", $"group {request.Group}", "ok");
            return stored;
        }

        IReadOnlyList<CommittedPosition> positions = mapping
            .Positions(request.Offsets.Select(static one => (one.Topic, (string?)one.TopicId, one.Partition, one.Offset)))
            .OrThrowRpc();
        ProducerIdentity? transaction = await transactions.EnterAsync(request.Transaction, cancellationToken);
        (
            await broker.Api.Groups.CommitAsync(
                new CommitRequest(request.Group, member, positions)
                {
                    Transaction = transaction,
                    Type = GroupMapping.FromWire(request.Type),
                },
                cancellationToken
            )
        ).OrThrowRpc();
        if (member is null)
        {
            audit.RecordAggregated(http.Caller(), "commit from outside the group", $"group {request.Group}", "ok");
        }

        return new V1.GroupsCommitResponse();
    }

    public async ValueTask<Result<V1.GroupsDescribeResponse>> DescribeAsync(
        V1.GroupsDescribeRequest request,
        CancellationToken cancellationToken
    ) => mapping.ToWire((await broker.Api.Groups.DescribeAsync(request.Group, cancellationToken)).OrThrowRpc());

    public async ValueTask<Result<V1.GroupsDescribeMessageResponse>> DescribeMessageAsync(
        V1.GroupsDescribeMessageRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        if (access.AuthorizeLag(http, request.Group, [request.Topic]) is { } denied)
        {
            return denied;
        }

        if (request.Offset is < 0 or >= long.MaxValue / 4)
        {
            throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"offset {request.Offset} is not a valid offset");
        }

        Offset offset = new(request.Offset);
        TopicPartition partition = mapping.Find(request.Topic, request.Partition).OrThrowRpc();
        GroupMessages messages = (
            await broker.Api.Groups.DescribeMessagesAsync(request.Group, partition, offset, offset.Next, cancellationToken)
        ).OrThrowRpc();
        MessageInGroup state = MessageStates.InGroup(request.Group, messages, offset);
        state = messages.Start.IsNone ? state with { State = "unknown" } : state;
        MessageStateAnswer? log = state.IsQueued ? (await states.LogStateAsync(partition, offset, cancellationToken)).OrThrowRpc() : null;
        return GroupMapping.ToWire((await states.CompleteAsync([state], partition, offset, log, cancellationToken)).Single());
    }

    public async ValueTask<Result<V1.GroupsResetOffsetsResponse>> ResetOffsetsAsync(
        V1.GroupsResetOffsetsRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        ResetTarget target = request.ToCase switch
        {
            V1.GroupsResetOffsetsRequest.ToOneofCase.Start => StartOf(request.Start) == GroupStart.Latest
                ? new ResetTarget.Latest()
                : new ResetTarget.Earliest(),
            V1.GroupsResetOffsetsRequest.ToOneofCase.Offset when request.Offset >= 0 => new ResetTarget.ToOffset(
                new Offset(request.Offset)
            ),
            V1.GroupsResetOffsetsRequest.ToOneofCase.TimeMs when request.TimeMs >= 0 => new ResetTarget.ToTime(
                new UnixMillis(request.TimeMs)
            ),
            _ when request.Planned.Count > 0 => new ResetTarget.Latest(), // ignored
            _ => throw GrpcErrors.Of(
                ErrorCode.InvalidArgument,
                "one of start, offset and time_ms is required, and it must not be negative"
            ),
        };
        ResetOffsetsRequest reset = new(request.Group, request.Topic, target, request.DryRun)
        {
            Partition = request.HasPartition ? new PartitionIndex(request.Partition) : null,
            Planned = request.Planned.Count == 0 ? null : [.. request.Planned.Select(GroupMapping.FromWire)],
        };
        return GroupMapping.ToWire((await GroupReset.RunAsync(broker, http, reset, cancellationToken)).OrThrowRpc());
    }

    public ValueTask<Result<V1.GroupsPauseResponse>> PauseAsync(V1.GroupsPauseRequest request, CancellationToken cancellationToken) =>
        GroupPause.ChangeAsync(broker, request, cancellationToken);

    public ValueTask<Result<V1.GroupsListResponse>> ListAsync(
        V1.GroupsListRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    ) =>
        ListAsync(
            NamePage.Of(request.Search, request.HasPageSize ? request.PageSize : null, request.PageToken).OrThrowRpc(),
            http,
            cancellationToken
        );

    public async ValueTask<Result<V1.GroupsListResponse>> ListAsync(NamePage page, HttpContext http, CancellationToken cancellationToken) =>
        GroupMapping.ToWire(
            http,
            access,
            page,
            [
                .. (await broker.Api.Groups.ListAsync(cancellationToken))
                    .OrThrowRpc()
                    .Where(group => !RedriveGroups.IsHidden(broker.Image, group.Group)),
            ]
        );

    /// <summary>Authorizes a named topic or group first, so that the error does not reveal whether it exists.</summary>
    public async ValueTask<Result<V1.GroupsPriorityStatsResponse>> PriorityStatsAsync(
        V1.GroupsPriorityStatsRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        string? topic = request.HasTopic ? request.Topic : null;
        string? group = request.HasGroup ? request.Group : null;
        Error? denied = (topic is null ? null : access.Authorize(http, AccessActions.Describe, ResourceKind.Topic, topic))
            ?? (group is null ? null : access.Authorize(http, AccessActions.Describe, ResourceKind.Group, group));
        return denied is { } error
            ? error
            : GroupMapping.ToWire((await broker.Api.Groups.DescribeLanesAsync(topic, group, cancellationToken)).OrThrowRpc());
    }

    public static GroupOrder? OrderOf(V1.GroupOrder order) =>
        order switch
        {
            V1.GroupOrder.None => GroupOrder.None,
            V1.GroupOrder.Key => GroupOrder.Key,
            _ => null,
        };

    public static GroupStart StartOf(V1.GroupStart start) => start == V1.GroupStart.Latest ? GroupStart.Latest : GroupStart.Earliest;
}
