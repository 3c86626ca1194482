using GoQueue.Server.Api.Access;
using GoQueue.Server.Api.Backups;
using GoQueue.Server.Api.Browsing;
using GoQueue.Server.Api.Cluster;
using GoQueue.Server.Api.DeadLetters;
using GoQueue.Server.Api.Delayed;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Jobs;
using GoQueue.Server.Api.Monitoring;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Api.Reading;
using GoQueue.Server.Api.Schedules;
using GoQueue.Server.Api.Schemas;
using GoQueue.Server.Api.Sqs;
using GoQueue.Server.Api.Tenants;
using GoQueue.Server.Api.Tiering;
using GoQueue.Server.Api.Topics;
using GoQueue.Server.Api.Traces;
using GoQueue.Server.Api.Transactions;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;
using GoQueue.Server.Peers;
using GoQueue.Server.Protocols;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;

namespace GoQueue.Server.Hosting;

/// <summary>Registers all services of the node except the broker, which opens later.</summary>
internal static class ServerServices
{
    public static void Add(IServiceCollection services, ServerOptions options, NodeClocks clocks)
    {
        services.AddRuntime(options, clocks);
        services.AddObservability();
        services.AddAccess(options.Access);
        services.AddPeers(options);
        services.AddProtocols(options);
        services.AddGoQueueGrpc(options.Grpc, options.Access);
        services.AddSingleton<PlanRunner>();
        services.AddSingleton<SqsAdmission>();
        services.AddSingleton<MetadataBarrier>();
        services.AddSingleton<SqsEndpoint>();
        services.AddSingleton<RelayHost>();

        // The OpenAPI document lists the features in this order.
        services.AddFeature<TopicCalls>();
        services.AddFeature<PublishCalls>();
        services.AddFeature<ReadCalls>();
        services.AddFeature<BrowseCalls>();
        services.AddFeature<DeadLetterCalls>();
        services.AddFeature<DelayedCalls>();
        services.AddFeature<AccessCalls>();
        services.AddFeature<ScheduleCalls>();
        services.AddFeature<TransactionCalls>();
        services.AddFeature<GroupCalls>();
        services.AddFeature<GroupDeclarationCalls>();
        services.AddFeature<PurgeCalls>();
        services.AddFeature<JobCalls>();
        services.AddFeature<TraceCalls>();
        services.AddFeature<MonitoringCalls>();
        services.AddFeature<TenantCalls>();
        services.AddFeature<TieringCalls>();
        services.AddFeature<BackupCalls>();
        services.AddFeature<ClusterCalls>();
        services.AddFeature<NodeCalls>();
        services.AddFeature<SchemaCalls>();
    }
}
