using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Cluster;

/// <summary>
/// <c>/v1/admin</c>: administration of the cluster, from any node. Bodies and answers are the messages of the protocol in JSON, so each shape is
/// defined once (proto/goqueue/v1/cluster.proto).
/// </summary>
internal sealed class ClusterEndpoints(RestContext rest, ClusterAdmin admin)
{
    private static readonly string[] PartitionParameters = ["topic", "node", "offline", "underReplicated", "underMinInSync", "reassigning", "pageSize", "pageToken"];
    private static readonly string[] ReassignmentParameters = ["topic", .. PlannedCall.Parameters];

    public Task GetClusterAsync(HttpContext context) => AnswerAsync(context, admin.GetCluster(new V1.GetClusterRequest()));

    public Task GetQuorumAsync(HttpContext context) => AnswerAsync(context, admin.GetCluster(new V1.GetClusterRequest()), static answer => answer.Quorum);

    public async Task GetHealthAsync(HttpContext context) => await AnswerAsync(context, await admin.GetHealthAsync(new V1.GetClusterHealthRequest(), context.RequestAborted));

    public async Task ListBrokersAsync(HttpContext context) => await AnswerAsync(context, await admin.ListBrokersAsync(new V1.ListBrokersRequest(), context.RequestAborted));

    public Task ListEventsAsync(HttpContext context) => AnswerAsync(context, admin.ListEvents(new V1.ListEventsRequest()));

    public Task ListPartitionsAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, PartitionParameters);
        V1.ListPartitionsRequest request = new()
        {
            Offline = query.Flag("offline"),
            UnderReplicated = query.Flag("underReplicated"),
            UnderMinInSync = query.Flag("underMinInSync"),
            Reassigning = query.Flag("reassigning"),
            PageSize = query.Number("pageSize", 0, 0, 10_000),
            PageToken = query.Text("pageToken") ?? string.Empty,
        };
        if (query.Text("topic") is { } topic)
        {
            request.Topic = topic;
        }

        if (query.Text("node") is { } node)
        {
            request.Node = node;
        }

        return (query.Error ?? ForeignNames.For(context)?.Resolve(request)) is { } mistake
            ? Problem.WriteAsync(context, mistake)
            : AnswerAsync(context, admin.ListPartitions(request));
    }

    public async Task PlanAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.PlanReassignmentRequest>(context) is { } request)
        {
            await AnswerAsync(context, admin.Plan(request));
        }
    }

    public async Task GetReassignmentAsync(HttpContext context) =>
        await AnswerAsync(context, await admin.GetReassignmentAsync(new V1.GetReassignmentRequest(), context.RequestAborted), static answer => answer.Reassignment);

    public async Task StartReassignmentAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.StartReassignmentRequest>(context) is { } request)
        {
            await PlannedCall.AnswerAsync(context, request, admin.StartReassignmentAsync, static answer => answer.Reassignment, StatusCodes.Status202Accepted);
        }
    }

    public async Task AlterReassignmentAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.AlterReassignmentRequest>(context) is { } request)
        {
            await PlannedCall.AnswerAsync(context, request, admin.AlterReassignmentAsync, static answer => answer.Reassignment);
        }
    }

    public async Task CancelReassignmentAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, ReassignmentParameters);
        if (query.Error is { } mistake)
        {
            await Problem.WriteAsync(context, mistake);
            return;
        }

        V1.CancelReassignmentRequest request = new();
        if (query.Text("topic") is { } topic)
        {
            request.Topics.Add(topic);
        }

        await (ForeignNames.For(context)?.Resolve(request) is { } denied
            ? Problem.WriteAsync(context, denied)
            : PlannedCall.AnswerAsync(context, request, admin.CancelReassignmentAsync, static answer => answer.Reassignment));
    }

    public async Task TransferLeaderAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.TransferLeaderRequest>(context) is { } request)
        {
            await PlannedCall.AnswerAsync(context, request, admin.TransferLeaderAsync, static answer => answer.Partition);
        }
    }

    public async Task BalanceLeadersAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.BalanceLeadersRequest>(context) is { } request)
        {
            await PlannedCall.AnswerAsync(context, request, admin.BalanceLeadersAsync, static answer => answer);
        }
    }

    public async Task TransferControllerAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.TransferControllerRequest>(context) is { } request)
        {
            await PlannedCall.AnswerAsync(context, request, admin.TransferControllerAsync, static answer => answer);
        }
    }

    public async Task DrainAsync(HttpContext context)
    {
        // As for the others below.
        using RequestBody? body = await rest.ReadJsonAsync(context);
        if (body is not null)
        {
            await PlannedCall.AnswerAsync(context, new V1.DrainBrokerRequest { Node = NodeOf(context) }, admin.DrainAsync, static answer => answer.Reassignment, StatusCodes.Status202Accepted);
        }
    }

    public Task UndrainAsync(HttpContext context) =>
        ChangeBrokerAsync(context, new V1.UndrainBrokerRequest { Node = NodeOf(context) }, admin.UndrainAsync);

    public Task PromoteAsync(HttpContext context) =>
        ChangeBrokerAsync(context, new V1.PromoteBrokerRequest { Node = NodeOf(context) }, admin.PromoteAsync);

    public Task RemoveAsync(HttpContext context) => PlannedCall.AnswerAsync(context, new V1.RemoveBrokerRequest { Node = NodeOf(context) }, admin.RemoveAsync);

    private async Task ChangeBrokerAsync<TRequest, TResponse>(HttpContext context, TRequest request, Func<TRequest, CancellationToken, ValueTask<Result<TResponse>>> change)
        where TRequest : V1.IPlannedRequest
        where TResponse : V1.IPlannedResponse, IMessage
    {
        // The body says nothing more, but its media type keeps pages of other sites from sending this.
        using RequestBody? body = await rest.ReadJsonAsync(context);
        if (body is not null)
        {
            await PlannedCall.AnswerAsync(context, request, change, static answer => answer);
        }
    }

    private static Task AnswerAsync<T>(HttpContext context, Result<T> result)
        where T : IMessage => AnswerAsync(context, result, static answer => answer);

    private static Task AnswerAsync<T>(HttpContext context, Result<T> result, Func<T, IMessage> select) => JsonReply.AnswerAsync(context, result, select);

    private static string NodeOf(HttpContext context) => (string)context.Request.RouteValues["node"]!;
}
