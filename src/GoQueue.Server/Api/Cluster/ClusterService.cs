using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Cluster;

/// <summary><c>goqueue.v1.Cluster</c> over gRPC.</summary>
internal sealed class ClusterService(ClusterAdmin admin) : V1.Cluster.ClusterBase
{
    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.GetClusterResponse> GetCluster(V1.GetClusterRequest request, ServerCallContext context) =>
        admin.GetCluster(request).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.GetClusterHealthResponse> GetClusterHealth(V1.GetClusterHealthRequest request, ServerCallContext context) =>
        admin.GetHealthAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.ListBrokersResponse> ListBrokers(V1.ListBrokersRequest request, ServerCallContext context) =>
        admin.ListBrokersAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.ListPartitionsResponse> ListPartitions(V1.ListPartitionsRequest request, ServerCallContext context) =>
        admin.ListPartitions(request).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.ListEventsResponse> ListEvents(V1.ListEventsRequest request, ServerCallContext context) =>
        admin.ListEvents(request).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.PlanReassignmentResponse> PlanReassignment(V1.PlanReassignmentRequest request, ServerCallContext context) =>
        admin.Plan(request).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.StartReassignmentResponse> StartReassignment(V1.StartReassignmentRequest request, ServerCallContext context) =>
        admin.StartReassignmentAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.GetReassignmentResponse> GetReassignment(V1.GetReassignmentRequest request, ServerCallContext context) =>
        admin.GetReassignmentAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.AlterReassignmentResponse> AlterReassignment(V1.AlterReassignmentRequest request, ServerCallContext context) =>
        admin.AlterReassignmentAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.CancelReassignmentResponse> CancelReassignment(V1.CancelReassignmentRequest request, ServerCallContext context) =>
        admin.CancelReassignmentAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.TransferLeaderResponse> TransferLeader(V1.TransferLeaderRequest request, ServerCallContext context) =>
        admin.TransferLeaderAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.BalanceLeadersResponse> BalanceLeaders(V1.BalanceLeadersRequest request, ServerCallContext context) =>
        admin.BalanceLeadersAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.TransferControllerResponse> TransferController(V1.TransferControllerRequest request, ServerCallContext context) =>
        admin.TransferControllerAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.DrainBrokerResponse> DrainBroker(V1.DrainBrokerRequest request, ServerCallContext context) =>
        admin.DrainAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.UndrainBrokerResponse> UndrainBroker(V1.UndrainBrokerRequest request, ServerCallContext context) =>
        admin.UndrainAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.PromoteBrokerResponse> PromoteBroker(V1.PromoteBrokerRequest request, ServerCallContext context) =>
        admin.PromoteAsync(request, context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Alter, ResourceKind.Cluster)]
    public override Task<V1.RemoveBrokerResponse> RemoveBroker(V1.RemoveBrokerRequest request, ServerCallContext context) =>
        admin.RemoveAsync(request, context.CancellationToken).AnswerAsync();
}
