using GoQueue.Broker.Requests;
using GoQueue.Broker.Requests.Groups;
using GoQueue.Server.Access;
using GoQueue.Server.Administration;
using GoQueue.Server.Configuration;
using GoQueue.Server.Connections;
using GoQueue.Server.Diagnostics;
using GoQueue.Server.Formation;
using GoQueue.Broker.Forwarding;
using GoQueue.Core;
using GoQueue.Server.Groups;
using GoQueue.Server.Grpc;
using GoQueue.Server.Grpc.Services;
using GoQueue.Server.Health;
using GoQueue.Server.Kafka;
using GoQueue.Server.Observability;
using GoQueue.Server.Observability.Metrics;
using GoQueue.Server.Observability.Rates;
using GoQueue.Server.Plans;
using GoQueue.Server.Redrives;
using GoQueue.Server.Rest;
using GoQueue.Server.Rest.Documentation;
using GoQueue.Server.Rest.Schemas;
using GoQueue.Server.Settings;
using GoQueue.Server.Tenants;
using GoQueue.Server.Tls;
using GoQueue.Server.Tracing;
using GoQueue.Server.Transactions;
using GoQueue.Server.WebConsole;
using Microsoft.AspNetCore.ResponseCompression;

namespace GoQueue.Server.Hosting;

/// <summary>Everything that the node is made of, except the broker, which is opened later.</summary>
internal static class ServerServices
{
    public static void Add(IServiceCollection services, ServerOptions options, NodeClocks clocks)
    {
        services.AddSingleton(options);
        services.AddSingleton(clocks);
        services.AddSingleton(clocks.Calls);
        services.AddSingleton(MemoryBudget.OfThisProcess());
        services.AddSingleton<NodeShortages>();
        services.AddSingleton<NodeState>();
        services.AddSingleton<NodeSettings>();
        services.AddSingleton(all => new OpenConnections(options.Http, all.GetRequiredService<TimeProvider>()));
        services.AddSingleton<BoundListeners>();
        services.AddSingleton<PeerPortGuard>();
        services.AddSingleton<IHostResolver>(options.Cluster.SeedDnsServer is { } nameServer ? new NameServerResolver(nameServer) : new SystemResolver());
        services.AddSingleton<BrokerPorts>();
        services.AddSingleton<ITopicRequests>(static all => all.GetRequiredService<BrokerPorts>());
        services.AddSingleton<IPartitionRoutes>(static all => all.GetRequiredService<BrokerPorts>());
        services.AddSingleton<IMetadataView>(static all => all.GetRequiredService<BrokerPorts>());
        services.AddSingleton<IProducerRequests>(static all => all.GetRequiredService<BrokerPorts>());
        services.AddSingleton<Func<IDeletedTopicRequests>>(static all => () => all.GetRequiredService<BrokerPorts>().DeletedTopics);
        services.AddSingleton<Func<IGroupRequests>>(static all => () => all.GetRequiredService<BrokerPorts>().Groups);

        services.AddMetrics();
        services.AddSingleton<MetricCollector>();
        services.AddSingleton<MetricsEndpoint>();
        services.AddSingleton<HttpMetrics>();
        services.AddSingleton<RateHistory>();
        services.AddHostedService(static all => all.GetRequiredService<RateHistory>());
        services.AddSingleton<HttpFrontDoor>();
        services.AddSingleton<BrowserGuard>();

        services.AddSingleton<MessageLeasing>();
        services.AddSingleton<GroupMapping>();
        services.AddSingleton<GroupDeletion>();
        services.AddSingleton<ActPlans>();
        services.AddSingleton<ClusterAdmin>();
        services.AddSingleton<NodeSurvey>();
        services.AddSingleton<PartitionFigures>();
        services.AddSingleton<TopicSurvey>();
        services.AddSingleton<TroubleTimes>();
        services.AddHostedService(static all => all.GetRequiredService<TroubleTimes>());
        services.AddSingleton<ClusterService>();
        services.AddSingleton<AccessAdmin>();
        services.AddSingleton<AccessService>();
        services.AddSingleton<TenantAdmin>();
        services.AddSingleton<TenantService>();
        services.AddSingleton<SettingsAdmin>();
        services.AddSingleton<ConnectionAdmin>();
        services.AddSingleton<DiagnosticsAdmin>();
        services.AddSingleton<NodeService>();
        services.AddSingleton<GroupService>();
        services.AddSingleton<RedriveAdmin>();
        services.AddSingleton<RedriveRecord>();
        services.AddSingleton<RedriveService>();
        services.AddSingleton<DelayedService>();
        services.AddSingleton<TransactionMapping>();
        services.AddSingleton<TransactionService>();
        services.AddSingleton<ScheduleService>();
        services.AddSchemaRegistry();
        services.AddSingleton<TraceAdmin>();
        services.AddSingleton<TraceService>();

        services.AddSingleton<KafkaPorts>();
        services.AddSingleton<KafkaDoor>();

        services.AddSingleton<ConsoleFiles>();
        services.AddSingleton<ConsoleDoor>();
        services.AddSingleton<Readiness>();
        services.AddSingleton<CertificateWatch>();
        services.AddHostedService(static all => all.GetRequiredService<CertificateWatch>());
        services.AddRouting();
        services.AddResponseCompression(static compression =>
        {
            compression.EnableForHttps = true;
            compression.Providers.Add<GzipCompressionProvider>();
            compression.MimeTypes = ["application/json"];
        });
        services.AddRest();
        services.AddDocumentation();
        services.AddGoQueueGrpc(options.Grpc, options.Access);
    }
}
