using GoQueue.Metadata.Access;
using GoQueue.Server.Api.Access;
using GoQueue.Server.Api.Browsing;
using GoQueue.Server.Api.Cluster;
using GoQueue.Server.Api.DeadLetters;
using GoQueue.Server.Api.Delayed;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Api.Reading;
using GoQueue.Server.Api.Reading.Rest;
using GoQueue.Server.Api.Schedules;
using GoQueue.Server.Api.Tenants;
using GoQueue.Server.Api.Topics;
using GoQueue.Server.Api.Traces;
using GoQueue.Server.Api.Transactions;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.WebConsole;
using GoQueue.Server.Security;

namespace GoQueue.Server.Hosting;

/// <summary>Registers and maps the REST interface.</summary>
internal static class RestRoutes
{
    public static IServiceCollection AddRest(this IServiceCollection services)
    {
        services.AddSingleton(all => new BodyMemory(all.GetRequiredService<Configuration.ServerOptions>().Http, all.GetRequiredService<Core.MemoryBudget>()));
        services.AddSingleton<RestContext>();
        services.AddSingleton<KeylessSpread>();
        services.AddSingleton<LongPolls>();
        services.AddSingleton(_ => PublishScratch.CreatePool());
        services.AddSingleton<TopicEndpoints>();
        services.AddSingleton<PublishEndpoint>();
        services.AddSingleton<ProducerEndpoint>();
        services.AddSingleton<BatchEndpoint>();
        services.AddSingleton<MessagesEndpoint>();
        services.AddSingleton<OffsetsEndpoint>();
        services.AddSingleton<DeletionEndpoint>();
        services.AddSingleton<BrowseEndpoint>();
        services.AddSingleton<RawValueEndpoint>();
        services.AddSingleton<StateEndpoint>();
        services.AddSingleton<DecodedEndpoint>();
        services.AddSingleton<LeasesEndpoint>();
        services.AddSingleton<AuditEndpoint>();
        services.AddSingleton<RatesEndpoint>();
        services.AddSingleton<LetterEndpoints>();
        services.AddSingleton<RedriveEndpoints>();
        services.AddSingleton<TopicStatsEndpoint>();
        services.AddSingleton<SessionEndpoint>();
        services.AddSingleton<DelayedEndpoints>();
        services.AddSingleton<TransactionEndpoints>();
        services.AddSingleton<TransactionPublishEndpoint>();
        services.AddSingleton<ScheduleEndpoints>();
        services.AddSingleton<DelayStatsEndpoint>();
        services.AddSingleton<PollEndpoint>();
        services.AddSingleton<SettleEndpoints>();
        services.AddSingleton<GroupEndpoints>();
        services.AddSingleton<ReliabilityEndpoint>();
        services.AddSingleton<PriorityEndpoint>();
        services.AddSingleton<ClusterEndpoints>();
        services.AddSingleton<AccessEndpoints>();
        services.AddSingleton<TenantEndpoints>();
        services.AddSingleton<NodeEndpoints>();
        services.AddSingleton<TraceEndpoints>();
        return services;
    }

    public static void MapRest(this IEndpointRouteBuilder endpoints)
    {
        IServiceProvider services = endpoints.ServiceProvider;
        TopicEndpoints topics = services.GetRequiredService<TopicEndpoints>();
        RouteGroupBuilder v1 = endpoints.MapGroup("/v1");
        v1.MapPost("/topics", topics.CreateAsync).Documented(TopicDocs.CreateTopic).Needs(AccessActions.Create, ResourceKind.Topic, "name");
        v1.MapGet("/topics", topics.ListAsync).Documented(TopicDocs.ListTopics).NeedsNoRight();
        v1.MapGet("/topics/{topic}", topics.GetAsync).Documented(TopicDocs.GetTopic).Needs(AccessActions.Describe, ResourceKind.Topic);
        v1.MapPatch("/topics/{topic}", topics.AlterAsync).Documented(TopicDocs.AlterTopic.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Topic);
        v1.MapDelete("/topics/{topic}", topics.DeleteAsync).Documented(TopicDocs.DeleteTopic).Needs(AccessActions.Delete, ResourceKind.Topic);
        v1.MapGet("/deleted-topics", topics.ListDeletedAsync).Documented(TopicDocs.ListDeletedTopics).NeedsNoRight();
        v1.MapPost("/deleted-topics/{topic}/restore", topics.RestoreAsync).Documented(TopicDocs.RestoreTopic).Needs(AccessActions.Delete, ResourceKind.Topic).Needs(AccessActions.Create, ResourceKind.Topic, NeedsAttribute.Handler);
        v1.MapPost("/topics/{topic}/publish", services.GetRequiredService<PublishEndpoint>().HandleAsync).Documented(PublishDocs.Publish).Needs(AccessActions.Publish, ResourceKind.Topic);
        v1.MapPost("/topics/{topic}/batch", services.GetRequiredService<BatchEndpoint>().HandleAsync).Documented(PublishDocs.Batch).Needs(AccessActions.Publish, ResourceKind.Topic);
        v1.MapPost("/producers", services.GetRequiredService<ProducerEndpoint>().HandleAsync).Documented(PublishDocs.Producers).NeedsNoRight();
        v1.MapGet("/topics/{topic}/partitions/{partition}/messages", services.GetRequiredService<MessagesEndpoint>().HandleAsync).Documented(ReadDocs.Messages).Needs(AccessActions.Consume, ResourceKind.Topic);
        v1.MapDelete("/topics/{topic}/partitions/{partition}/messages", services.GetRequiredService<DeletionEndpoint>().HandleAsync).Documented(TopicDocs.DeleteMessages.WithPlan()).Needs(AccessActions.Delete, ResourceKind.Topic);
        v1.MapGet("/topics/{topic}/partitions/{partition}/offsets", services.GetRequiredService<OffsetsEndpoint>().HandleAsync).Documented(ReadDocs.Offsets).Needs(AccessActions.Describe, ResourceKind.Topic);
        v1.MapPost("/topics/{topic}/partitions", topics.AddPartitionsAsync).Documented(TopicDocs.AddPartitions.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Topic);
        v1.MapGet("/reliability/stats", services.GetRequiredService<ReliabilityEndpoint>().HandleAsync).Documented(GroupDocs.Reliability).NeedsNoRight();
        v1.MapGet("/priority/stats", services.GetRequiredService<PriorityEndpoint>().HandleAsync).Documented(GroupDocs.Priority).NeedsNoRight();
        DelayedEndpoints delayed = services.GetRequiredService<DelayedEndpoints>();
        v1.MapGet("/topics/{topic}/delayed", delayed.ListAsync).Documented(DelayedDocs.List).Needs(AccessActions.Consume, ResourceKind.Topic);
        v1.MapGet("/topics/{topic}/delayed/{partition}/{offset}", delayed.GetAsync).Documented(DelayedDocs.Get).Needs(AccessActions.Consume, ResourceKind.Topic);
        v1.MapPatch("/topics/{topic}/delayed/{partition}/{offset}", delayed.MoveAsync).Documented(DelayedDocs.Move.WithPlan()).Needs(AccessActions.Publish, ResourceKind.Topic).Audited(isFrequent: true);
        v1.MapDelete("/topics/{topic}/delayed/{partition}/{offset}", delayed.CancelAsync).Documented(DelayedDocs.Cancel.WithPlan()).Needs(AccessActions.Publish, ResourceKind.Topic).Audited(isFrequent: true);
        v1.MapGet("/topics/{topic}/delayed/{scheduleKey}", delayed.GetAsync).Documented(DelayedDocs.GetByKey).Needs(AccessActions.Consume, ResourceKind.Topic);
        v1.MapPatch("/topics/{topic}/delayed/{scheduleKey}", delayed.MoveAsync).Documented(DelayedDocs.MoveByKey.WithPlan()).Needs(AccessActions.Publish, ResourceKind.Topic).Audited(isFrequent: true);
        v1.MapDelete("/topics/{topic}/delayed/{scheduleKey}", delayed.CancelAsync).Documented(DelayedDocs.CancelByKey.WithPlan()).Needs(AccessActions.Publish, ResourceKind.Topic).Audited(isFrequent: true);
        v1.MapGet("/delay/stats", services.GetRequiredService<DelayStatsEndpoint>().HandleAsync).Documented(DelayedDocs.Stats).NeedsNoRight();
        MapBrowsing(v1, services);
        MapSchedules(v1, services.GetRequiredService<ScheduleEndpoints>());
        MapTransactions(v1, services);
        MapGroups(v1, services);
        MapTraces(v1, services.GetRequiredService<TraceEndpoints>());
        MapCluster(v1.MapGroup("/admin"), services.GetRequiredService<ClusterEndpoints>());
        MapNode(v1.MapGroup("/admin"), services);
        MapAccess(v1.MapGroup("/admin"), services.GetRequiredService<AccessEndpoints>());
        MapTenants(v1, services.GetRequiredService<TenantEndpoints>());
    }

    private static void MapBrowsing(RouteGroupBuilder v1, IServiceProvider services)
    {
        LetterEndpoints letters = services.GetRequiredService<LetterEndpoints>();
        v1.MapGet("/session", services.GetRequiredService<SessionEndpoint>().HandleAsync).Documented(AccessDocs.Session).NeedsNoRight();
        v1.MapGet("/topic/stats", services.GetRequiredService<TopicStatsEndpoint>().HandleAsync).Documented(TopicDocs.Stats).NeedsNoRight();
        v1.MapGet("/topics/{topic}/messages", services.GetRequiredService<BrowseEndpoint>().HandleAsync).Documented(BrowseDocs.Browse).Needs(AccessActions.Consume, ResourceKind.Topic);
        v1.MapGet("/topics/{topic}/partitions/{partition}/messages/{offset}/raw", services.GetRequiredService<RawValueEndpoint>().HandleAsync).Documented(BrowseDocs.Raw).Needs(AccessActions.Consume, ResourceKind.Topic);
        v1.MapGet("/topics/{topic}/partitions/{partition}/messages/{offset}/state", services.GetRequiredService<StateEndpoint>().HandleAsync).Documented(BrowseDocs.State).Needs(AccessActions.Consume, ResourceKind.Topic);
        v1.MapGet("/topics/{topic}/partitions/{partition}/messages/{offset}/decoded", services.GetRequiredService<DecodedEndpoint>().HandleAsync).Documented(BrowseDocs.Decoded).Needs(AccessActions.Consume, ResourceKind.Topic);
        v1.MapGet("/dead-letters", letters.ListAsync).Documented(LetterDocs.List).NeedsNoRight();
        v1.MapGet("/dead-letters/{topic}", letters.ReasonsAsync).Documented(LetterDocs.Reasons).Needs(AccessActions.Consume, ResourceKind.Topic);
        RedriveEndpoints redrives = services.GetRequiredService<RedriveEndpoints>();
        v1.MapPost("/redrives", redrives.PlanAsync).Documented(RedriveDocs.Plan).Needs(AccessActions.Consume, ResourceKind.Topic).ChangesNothing();
        v1.MapGet("/redrives", redrives.ListAsync).Documented(RedriveDocs.List).NeedsNoRight();
        v1.MapGet("/redrives/{redrive}", redrives.GetAsync).Documented(RedriveDocs.Get).NeedsNoRight();
        v1.MapPost("/redrives/{redrive}/start", redrives.StartAsync).Documented(RedriveDocs.Start).NeedsNoRight().Audited();
        v1.MapPost("/redrives/{redrive}/pause", redrives.PauseAsync).Documented(RedriveDocs.Pause).NeedsNoRight().Audited();
        v1.MapDelete("/redrives/{redrive}", redrives.CancelAsync).Documented(RedriveDocs.Cancel).NeedsNoRight().Audited();
    }

    private static void MapSchedules(RouteGroupBuilder v1, ScheduleEndpoints schedules)
    {
        v1.MapPost("/schedules", schedules.CreateAsync).Documented(ScheduleDocs.Create).Needs(AccessActions.Publish, ResourceKind.Topic);
        v1.MapGet("/schedules", schedules.ListAsync).Documented(ScheduleDocs.List).NeedsNoRight();
        v1.MapGet("/schedules/next", schedules.PreviewAsync).Documented(ScheduleDocs.Preview).NeedsNoRight();
        v1.MapGet("/schedules/{topic}/{schedule}", schedules.GetAsync).Documented(ScheduleDocs.Get).Needs(AccessActions.Publish, ResourceKind.Topic);
        v1.MapDelete("/schedules/{topic}/{schedule}", schedules.DeleteAsync).Documented(ScheduleDocs.Delete.WithPlan()).Needs(AccessActions.Publish, ResourceKind.Topic);
        v1.MapGet("/schedules/{topic}/{schedule}/next", schedules.NextAsync).Documented(ScheduleDocs.Next).Needs(AccessActions.Describe, ResourceKind.Topic);
    }

    private static void MapTransactions(RouteGroupBuilder v1, IServiceProvider services)
    {
        TransactionEndpoints transactions = services.GetRequiredService<TransactionEndpoints>();
        v1.MapPost("/transactions/begin", transactions.BeginAsync).Documented(TransactionDocs.Begin).Needs(AccessActions.Publish, ResourceKind.Transaction);
        v1.MapPost("/transactions/publish", services.GetRequiredService<TransactionPublishEndpoint>().HandleAsync).Documented(TransactionDocs.Publish).Needs(AccessActions.Publish, ResourceKind.Transaction, NeedsAttribute.Handler).Needs(AccessActions.Publish, ResourceKind.Topic, NeedsAttribute.Handler);
        v1.MapPost("/transactions/ack", transactions.AckAsync).Documented(TransactionDocs.Ack).Needs(AccessActions.Publish, ResourceKind.Transaction).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/transactions/nack", transactions.NackAsync).Documented(TransactionDocs.Nack).Needs(AccessActions.Publish, ResourceKind.Transaction).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/transactions/reject", transactions.RejectAsync).Documented(TransactionDocs.Reject).Needs(AccessActions.Publish, ResourceKind.Transaction).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/transactions/offsets", transactions.OffsetsAsync).Documented(TransactionDocs.Offsets).Needs(AccessActions.Publish, ResourceKind.Transaction).Needs(AccessActions.Consume, ResourceKind.Group).Needs(AccessActions.Consume, ResourceKind.Topic, "offsets.topic");
        v1.MapPost("/transactions/add-partition", transactions.AddPartitionAsync).Documented(TransactionDocs.AddPartition).Needs(AccessActions.Publish, ResourceKind.Transaction).Needs(AccessActions.Publish, ResourceKind.Topic);
        v1.MapPost("/transactions/commit", transactions.CommitAsync).Documented(TransactionDocs.Commit).Needs(AccessActions.Publish, ResourceKind.Transaction);
        v1.MapPost("/transactions/abort", transactions.AbortAsync).Documented(TransactionDocs.Abort).Needs(AccessActions.Publish, ResourceKind.Transaction);
        v1.MapGet("/transactions", transactions.ListAsync).Documented(TransactionDocs.List).NeedsNoRight();
        v1.MapGet("/transactions/stats", transactions.GetStatsAsync).Documented(TransactionDocs.Stats).Needs(AccessActions.Describe, ResourceKind.Cluster);
        v1.MapGet("/transactions/{transactionalId}", transactions.DescribeAsync).Documented(TransactionDocs.Describe).Needs(AccessActions.Describe, ResourceKind.Transaction);
        v1.MapPost("/transactions/{transactionalId}/abort", transactions.CancelAsync).Documented(TransactionDocs.Cancel.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Transaction);
        v1.MapPost("/producers/init", transactions.InitProducerAsync).Documented(TransactionDocs.InitProducer).Needs(AccessActions.Publish, ResourceKind.Transaction);
        v1.MapPost("/producers/{producer}/heartbeat", transactions.HeartbeatAsync).Documented(TransactionDocs.Heartbeat).NeedsNoRight();
    }

    private static void MapGroups(RouteGroupBuilder v1, IServiceProvider services)
    {
        GroupEndpoints groups = services.GetRequiredService<GroupEndpoints>();
        SettleEndpoints settling = services.GetRequiredService<SettleEndpoints>();
        v1.MapPost("/groups/{group}/poll", services.GetRequiredService<PollEndpoint>().HandleAsync).Documented(GroupDocs.Poll).Needs(AccessActions.Consume, ResourceKind.Group).Needs(AccessActions.Consume, ResourceKind.Topic).Needs(AccessActions.Consume, ResourceKind.Topic, "topics");
        v1.MapPost("/groups/{group}/ack", settling.AckAsync).Documented(GroupDocs.Ack).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/groups/{group}/nack", settling.NackAsync).Documented(GroupDocs.Nack).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/groups/{group}/reject", settling.RejectAsync).Documented(GroupDocs.Reject).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/groups/{group}/visibility", settling.ExtendAsync).Documented(GroupDocs.Visibility).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/groups/{group}/join", groups.JoinAsync).Documented(GroupDocs.Join).Needs(AccessActions.Consume, ResourceKind.Group).Needs(AccessActions.Consume, ResourceKind.Topic, "topics");
        v1.MapPost("/groups/{group}/heartbeat", groups.HeartbeatAsync).Documented(GroupDocs.Heartbeat).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/groups/{group}/leave", groups.LeaveAsync).Documented(GroupDocs.Leave).Needs(AccessActions.Consume, ResourceKind.Group);
        v1.MapPost("/groups/{group}/commit", groups.CommitAsync).Documented(GroupDocs.Commit).Needs(AccessActions.Consume, ResourceKind.Group).Needs(AccessActions.Consume, ResourceKind.Topic, "offsets.topic");
        v1.MapPost("/groups/{group}/reset-offsets", groups.ResetOffsetsAsync).Documented(GroupDocs.ResetOffsets).Needs(AccessActions.Alter, ResourceKind.Group).Needs(AccessActions.Describe, ResourceKind.Topic);
        v1.MapPost("/groups/{group}/pause", groups.PauseAsync).Documented(GroupDocs.Pause.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Group);
        v1.MapGet("/groups", groups.ListAsync).Documented(GroupDocs.List).NeedsNoRight();
        v1.MapGet("/groups/{group}", groups.DescribeAsync).Documented(GroupDocs.Describe).Needs(AccessActions.Describe, ResourceKind.Group);
        v1.MapGet("/groups/{group}/leases", services.GetRequiredService<LeasesEndpoint>().HandleAsync).Documented(GroupDocs.Leases).Needs(AccessActions.Describe, ResourceKind.Group);
        v1.MapDelete("/groups/{group}", groups.DeleteAsync).Documented(GroupDocs.Delete.WithPlan()).Needs(AccessActions.Delete, ResourceKind.Group);
    }

    private static void MapTraces(RouteGroupBuilder v1, TraceEndpoints traces)
    {
        v1.MapGet("/traces", traces.ListAsync).Documented(TraceDocs.List).NeedsNoRight();
        v1.MapGet("/traces/search", traces.SearchAsync).Documented(TraceDocs.Search).NeedsNoRight();
        v1.MapGet("/traces/stats", traces.DescribeAsync).Documented(TraceDocs.Stats).Needs(AccessActions.Describe, ResourceKind.Cluster);
        v1.MapGet("/traces/{traceId}", traces.GetAsync).Documented(TraceDocs.Get).NeedsNoRight();
    }

    private static void MapCluster(RouteGroupBuilder admin, ClusterEndpoints cluster)
    {
        admin.MapGet("/cluster", cluster.GetClusterAsync).Documented(ClusterDocs.Cluster).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapGet("/quorum", cluster.GetQuorumAsync).Documented(ClusterDocs.Quorum).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapGet("/health", cluster.GetHealthAsync).Documented(ClusterDocs.Health).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapGet("/events", cluster.ListEventsAsync).Documented(ClusterDocs.Events).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapGet("/partitions", cluster.ListPartitionsAsync).Documented(ClusterDocs.Partitions).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapGet("/brokers", cluster.ListBrokersAsync).Documented(ClusterDocs.Brokers).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapPost("/brokers/{node}/drain", cluster.DrainAsync).Documented(ClusterDocs.Drain.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapPost("/brokers/{node}/undrain", cluster.UndrainAsync).Documented(ClusterDocs.Undrain.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapPost("/brokers/{node}/promote", cluster.PromoteAsync).Documented(ClusterDocs.Promote.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapDelete("/brokers/{node}", cluster.RemoveAsync).Documented(ClusterDocs.Remove.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapPost("/reassignments/plan", cluster.PlanAsync).Documented(ClusterDocs.Plan).Needs(AccessActions.Describe, ResourceKind.Cluster).ChangesNothing();
        admin.MapPost("/reassignments", cluster.StartReassignmentAsync).Documented(ClusterDocs.StartReassignment.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapGet("/reassignments", cluster.GetReassignmentAsync).Documented(ClusterDocs.GetReassignment).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapPatch("/reassignments", cluster.AlterReassignmentAsync).Documented(ClusterDocs.AlterReassignment.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapDelete("/reassignments", cluster.CancelReassignmentAsync).Documented(ClusterDocs.CancelReassignment.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapPost("/transfer-leader", cluster.TransferLeaderAsync).Documented(ClusterDocs.TransferLeader.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapPost("/balance-leaders", cluster.BalanceLeadersAsync).Documented(ClusterDocs.BalanceLeaders.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapPost("/transfer-controller", cluster.TransferControllerAsync).Documented(ClusterDocs.TransferController.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
    }

    private static void MapAccess(RouteGroupBuilder admin, AccessEndpoints access)
    {
        admin.MapPost("/keys", access.CreateKeyAsync).Documented(AccessDocs.CreateKey).NeedsAdmin();
        admin.MapGet("/keys", access.ListKeysAsync).Documented(AccessDocs.ListKeys).NeedsAdmin();
        admin.MapPost("/keys/{key}/rotate", access.RotateKeyAsync).Documented(AccessDocs.RotateKey.WithPlan()).NeedsAdmin();
        admin.MapDelete("/keys/{key}", access.RevokeKeyAsync).Documented(AccessDocs.RevokeKey.WithPlan()).NeedsAdmin();
        admin.MapPost("/acls", access.AddRulesAsync).Documented(AccessDocs.AddRules.WithPlan()).NeedsAdmin();
        admin.MapGet("/acls", access.ListRulesAsync).Documented(AccessDocs.ListRules).NeedsAdmin();
        admin.MapDelete("/acls/{rule}", access.RemoveRuleAsync).Documented(AccessDocs.RemoveRule.WithPlan()).NeedsAdmin();
        admin.MapPost("/acls/test", access.TestAsync).Documented(AccessDocs.Test).NeedsAdmin();
    }

    private static void MapTenants(RouteGroupBuilder v1, TenantEndpoints tenants)
    {
        v1.MapPost("/tenants", tenants.CreateAsync).Documented(TenantDocs.Create).NeedsAdmin();
        v1.MapGet("/tenants", tenants.ListAsync).Documented(TenantDocs.List).NeedsAdmin();
        v1.MapDelete("/tenants/{tenant}", tenants.DeleteAsync).Documented(TenantDocs.Delete.WithPlan()).NeedsAdmin();
        v1.MapPatch("/quotas", tenants.SetQuotaAsync).Documented(TenantDocs.SetQuota.WithPlan()).NeedsAdmin();
        v1.MapGet("/quotas", tenants.ListQuotasAsync).Documented(TenantDocs.ListQuotas).NeedsAdmin();
    }

    private static void MapNode(RouteGroupBuilder admin, IServiceProvider services)
    {
        NodeEndpoints node = services.GetRequiredService<NodeEndpoints>();
        admin.MapGet("/config", node.ListSettingsAsync).Documented(NodeDocs.Settings).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapPatch("/config", node.AlterSettingsAsync).Documented(NodeDocs.AlterSettings.WithPlan()).Needs(AccessActions.Alter, ResourceKind.Cluster);
        admin.MapGet("/rates", services.GetRequiredService<RatesEndpoint>().HandleAsync).Documented(NodeDocs.Rates).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapGet("/audit", services.GetRequiredService<AuditEndpoint>().HandleAsync).Documented(NodeDocs.Audit).NeedsAdmin();
        admin.MapGet("/connections", node.ListConnectionsAsync).Documented(NodeDocs.Connections).Needs(AccessActions.Describe, ResourceKind.Cluster);
        admin.MapGet("/diagnostics", node.GetDiagnosticsAsync).Documented(NodeDocs.Diagnostics).Needs(AccessActions.Alter, ResourceKind.Cluster);
    }
}
