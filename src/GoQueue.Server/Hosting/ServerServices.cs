using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Server.Api.Access;
using GoQueue.Server.Api.Cluster;
using GoQueue.Server.Api.DeadLetters;
using GoQueue.Server.Api.Delayed;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Api.Schedules;
using GoQueue.Server.Api.Schemas;
using GoQueue.Server.Api.Tenants;
using GoQueue.Server.Api.Topics;
using GoQueue.Server.Api.Traces;
using GoQueue.Server.Api.Transactions;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Observability.Metrics;
using GoQueue.Server.Observability.Rates;
using GoQueue.Server.Peers.Formation;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Kafka;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.WebConsole;
using GoQueue.Server.Runtime;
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
        services.AddSingleton<TransactionLookup>();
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
