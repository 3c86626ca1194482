using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Monitoring;

/// <summary>The calls for consumer activity, partition statistics and history.</summary>
internal sealed class MonitoringCalls(MonitoringService monitoring) : IFeature
{
    public static void AddServices(IServiceCollection services) => services.AddSingleton<MonitoringService>();

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.ListGroupStatsRequest, V1.ListGroupStatsResponse>(monitoring.ListGroupStatsAsync)
            .NeedsNoRight()
            .Rest("GET /v1/group/stats", MonitoringDocs.ListGroupStats)
            .FromQuery(["topic", "needsAttention", "search", "pageSize", "pageToken"], ReadFilter);

        calls
            .Unary<V1.ListConsumersRequest, V1.ListConsumersResponse>(monitoring.ListConsumersAsync)
            .Needs(AccessActions.Describe, ResourceKind.Group)
            .Rest("GET /v1/groups/{group}/consumers", MonitoringDocs.ListConsumers)
            .FromRoute("group", static (request, value) => request.Group = value);

        calls
            .Unary<V1.ListPartitionStatsRequest, V1.ListPartitionStatsResponse>(monitoring.ListPartitionStatsAsync)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("GET /v1/topics/{topic}/stats", MonitoringDocs.ListPartitionStats)
            .FromRoute("topic", static (request, value) => request.Topic = value);

        calls
            .Unary<V1.GetClusterHistoryRequest, V1.GetClusterHistoryResponse>(_ => monitoring.GetClusterHistory())
            .Needs(AccessActions.Describe, ResourceKind.Cluster)
            .Rest("GET /v1/admin/history", MonitoringDocs.GetClusterHistory);

        calls
            .Unary<V1.GetTopicHistoryRequest, V1.GetTopicHistoryResponse>(monitoring.GetTopicHistory)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("GET /v1/topics/{topic}/history", MonitoringDocs.GetTopicHistory)
            .FromRoute("topic", static (request, value) => request.Topic = value);

        calls
            .Unary<V1.GetGroupHistoryRequest, V1.GetGroupHistoryResponse>(monitoring.GetGroupHistory)
            .Needs(AccessActions.Describe, ResourceKind.Group)
            .Rest("GET /v1/groups/{group}/history", MonitoringDocs.GetGroupHistory)
            .FromRoute("group", static (request, value) => request.Group = value);
    }

    private static void ReadFilter(V1.ListGroupStatsRequest request, QueryReader query)
    {
        NamePage page = NamePage.Read(query, usualSize: null);
        (request.Search, request.PageSize, request.PageToken) = (page.Search, page.Size ?? NamePage.MaxSize, page.After);
        request.NeedsAttention = query.Flag("needsAttention");
        if (query.Text("topic") is { } topic)
        {
            request.Topic = topic;
        }
    }
}
