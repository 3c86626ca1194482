using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>The calls of consumer groups and queues.</summary>
internal sealed class GroupCalls(
    GroupService groups,
    GroupDeletion deletion,
    GroupEndpoints rest,
    PollEndpoint poll,
    SettleEndpoints settle,
    LeasesEndpoint leases,
    ReliabilityEndpoint reliability
) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<GroupService>();
        services.AddSingleton<GroupDeletion>();
        services.AddSingleton<GroupEndpoints>();
        services.AddSingleton<PollEndpoint>();
        services.AddSingleton<SettleEndpoints>();
        services.AddSingleton<LeasesEndpoint>();
        services.AddSingleton<ReliabilityEndpoint>();
        services.AddSingleton<GroupMapping>();
        services.AddSingleton<MessageLeasing>();
        services.AddSingleton<PollAcknowledgements>();
    }

    public void Declare(CallTable calls)
    {
        DeclareDelivery(calls);
        DeclareMembership(calls);
        DeclareAdministration(calls);
    }

    private void DeclareDelivery(CallTable calls)
    {
        calls
            .Unary<V1.GroupsPollRequest, V1.GroupsPollResponse>(groups.PollAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .Needs(AccessActions.Consume, ResourceKind.Topic, "topics", inRest: "topic")
            .EndsWithTheNode()
            .Rest("POST /v1/groups/{group}/poll", GroupDocs.Poll, poll.HandleAsync)
            .Needs(AccessActions.Consume, ResourceKind.Topic, "topics");

        calls
            .Unary<V1.GroupsAckRequest, V1.GroupsAckResponse>(groups.AckAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .NeedsTransactionInGrpc()
            .Rest("POST /v1/groups/{group}/ack", GroupDocs.Ack, settle.AckAsync);

        calls
            .Unary<V1.GroupsNackRequest, V1.GroupsNackResponse>(groups.NackAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .NeedsTransactionInGrpc()
            .Rest("POST /v1/groups/{group}/nack", GroupDocs.Nack, settle.NackAsync);

        calls
            .Unary<V1.GroupsSnoozeRequest, V1.GroupsSnoozeResponse>(groups.SnoozeAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .Rest("POST /v1/groups/{group}/snooze", GroupDocs.Snooze, settle.SnoozeAsync);

        calls
            .Unary<V1.GroupsRejectRequest, V1.GroupsRejectResponse>(groups.RejectAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .NeedsTransactionInGrpc()
            .Rest("POST /v1/groups/{group}/reject", GroupDocs.Reject, settle.RejectAsync);

        calls
            .Unary<V1.GroupsSetVisibilityRequest, V1.GroupsSetVisibilityResponse>(groups.SetVisibilityAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .Rest("POST /v1/groups/{group}/visibility", GroupDocs.Visibility, settle.ExtendAsync);
    }

    private void DeclareMembership(CallTable calls)
    {
        calls
            .Unary<V1.GroupsJoinRequest, V1.GroupsJoinResponse>(groups.JoinAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .Needs(AccessActions.Consume, ResourceKind.Topic, "topics")
            .Rest("POST /v1/groups/{group}/join", GroupDocs.Join)
            .FromBody(GroupJson.Strict.JoinBody, GroupRestRequests.Join)
            .FromRoute("group", static (request, value) => request.Group = value);

        calls
            .Unary<V1.GroupsHeartbeatRequest, V1.GroupsHeartbeatResponse>(groups.HeartbeatAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .Rest("POST /v1/groups/{group}/heartbeat", GroupDocs.Heartbeat)
            .FromBody(GroupJson.Strict.HeartbeatBody, GroupRestRequests.Heartbeat)
            .FromRoute("group", static (request, value) => request.Group = value);

        calls
            .Unary<V1.GroupsLeaveRequest, V1.GroupsLeaveResponse>(groups.LeaveAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .Rest("POST /v1/groups/{group}/leave", GroupDocs.Leave, status: 204)
            .FromBody(GroupJson.Strict.LeaveBody, static body => new V1.GroupsLeaveRequest { Member = body.Member })
            .FromRoute("group", static (request, value) => request.Group = value);

        calls
            .Unary<V1.GroupsCommitRequest, V1.GroupsCommitResponse>(groups.CommitAsync)
            .Needs(AccessActions.Consume, ResourceKind.Group)
            .Needs(AccessActions.Consume, ResourceKind.Topic, "offsets.topic")
            .NeedsTransactionInGrpc()
            .Rest("POST /v1/groups/{group}/commit", GroupDocs.Commit)
            .FromBody(GroupJson.Strict.CommitBody, GroupRestRequests.Commit)
            .FromRoute("group", static (request, value) => request.Group = value);
    }

    private void DeclareAdministration(CallTable calls)
    {
        calls
            .Unary<V1.GroupsResetOffsetsRequest, V1.GroupsResetOffsetsResponse>(groups.ResetOffsetsAsync)
            .Needs(AccessActions.Alter, ResourceKind.Group)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("POST /v1/groups/{group}/reset-offsets", GroupDocs.ResetOffsets, rest.ResetOffsetsAsync);

        calls
            .Unary<V1.GroupsPauseRequest, V1.GroupsPauseResponse>(groups.PauseAsync)
            .Needs(AccessActions.Alter, ResourceKind.Group)
            .Rest("POST /v1/groups/{group}/pause", GroupDocs.Pause, status: 204)
            .FromBody(GroupJson.Strict.PauseBody, static body => new V1.GroupsPauseRequest { Resume = body.Resume is true })
            .FromRoute("group", static (request, value) => request.Group = value);

        calls
            .Unary<V1.GroupsListRequest, V1.GroupsListResponse>(groups.ListAsync)
            .NeedsNoRight()
            .Rest("GET /v1/groups", GroupDocs.List, rest.ListAsync);

        calls
            .Unary<V1.GroupsDescribeRequest, V1.GroupsDescribeResponse>(groups.DescribeAsync)
            .Needs(AccessActions.Describe, ResourceKind.Group)
            .Rest("GET /v1/groups/{group}", GroupDocs.Describe)
            .FromRoute("group", static (request, value) => request.Group = value);

        calls
            .Unary<V1.GroupsDescribeMessageRequest, V1.GroupsDescribeMessageResponse>(groups.DescribeMessageAsync)
            .Needs(AccessActions.Describe, ResourceKind.Group)
            .Needs(AccessActions.Describe, ResourceKind.Topic);

        calls.Rest("GET /v1/groups/{group}/leases", GroupDocs.Leases, leases.HandleAsync).Needs(AccessActions.Describe, ResourceKind.Group);

        calls
            .Unary<V1.GroupsDeleteRequest, V1.GroupsDeleteResponse>(deletion.DeleteAsync)
            .Needs(AccessActions.Delete, ResourceKind.Group)
            .Rest("DELETE /v1/groups/{group}", GroupDocs.Delete, status: 204)
            .FromRoute("group", static (request, value) => request.Group = value)
            .FromQuery(
                ["allowSnsTopic"],
                static (request, query) => request.AllowSnsTopic = query.Flag("allowSnsTopic"),
                ignoresUnknown: true
            );

        calls.Rest("GET /v1/reliability/stats", GroupDocs.Reliability, reliability.HandleAsync).NeedsNoRight();

        calls
            .Unary<V1.GroupsPriorityStatsRequest, V1.GroupsPriorityStatsResponse>(groups.PriorityStatsAsync)
            .NeedsNoRight()
            .Rest("GET /v1/priority/stats", GroupDocs.Priority)
            .FromQuery(["topic", "group"], GroupRestRequests.PriorityFilter);
    }
}
