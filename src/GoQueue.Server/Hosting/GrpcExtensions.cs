using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Topics;
using GoQueue.Metadata.Access;
using GoQueue.Server.Api.Access;
using GoQueue.Server.Api.Browsing;
using GoQueue.Server.Api.Cluster;
using GoQueue.Server.Api.DeadLetters;
using GoQueue.Server.Api.Delayed;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Api.Publishing.Grpc;
using GoQueue.Server.Api.Reading.Grpc;
using GoQueue.Server.Api.Schedules;
using GoQueue.Server.Api.Schemas;
using GoQueue.Server.Api.Tenants;
using GoQueue.Server.Api.Topics;
using GoQueue.Server.Api.Traces;
using GoQueue.Server.Api.Transactions;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Grpc.HealthCheck;
using Grpc.Reflection;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace GoQueue.Server.Hosting;

/// <summary>How the host takes the gRPC layer in. The ports of topics and producers and the view of the metadata must be registered, and that of the partitions or their routes.</summary>
internal static class GrpcExtensions
{
    public static IServiceCollection AddGoQueueGrpc(this IServiceCollection services, GrpcLimits limits, AccessOptions access)
    {
        services.AddGrpc(options =>
        {
            options.IgnoreUnknownServices = true; // the front door answers for them
            options.MaxReceiveMessageSize = limits.MaxMessageBytes;
            if (access.IsOn || access.Audit.File is not null)
            {
                options.Interceptors.Add<AccessInterceptor>();
            }

            options.CompressionProviders = [new BoundedGzip(limits.MaxMessageBytes)];
        });
        services.AddSingleton(limits);
        services.AddAccess(access);
        services.TryAddSingleton<IPartitionRoutes>(all => new HereOnly(all.GetRequiredService<IPartitionRequests>()));
        services.AddSingleton<NodeServing>();
        services.AddSingleton(all => all.GetRequiredService<NodeServing>().Health);
        services.AddSingleton(all => new CallWatchdog(limits, all.GetRequiredService<TimeProvider>()));
        services.AddSingleton<GrpcFrontDoor>();
        services.AddSingleton<MetadataPoll>();
        services.AddSingleton(static all => new TopicChanges(all.GetRequiredService<ITopicRequests>(), all.GetRequiredService<ActPlans>));
        services.AddSingleton<MessageRemoval>();
        services.AddSingleton<TopicDeletion>();
        services.AddSingleton<TopicBrowser>();
        services.AddSingleton<MessageSearch>();
        services.AddSingleton<Func<TopicSurvey>>(static all => all.GetRequiredService<TopicSurvey>);
        services.AddSingleton<GoQueueService>();
        services.AddSingleton(Reflection.V1Service);
        services.AddSingleton(Reflection.V1AlphaService);

        services.AddSingleton<WritingTenants>();
        services.AddSingleton(static all => new QuotaGate(all.GetRequiredService<IMetadataView>(), () => all.GetService<BrokerPorts>()?.IfOpen?.Quotas, all.GetRequiredService<WritingTenants>(), all.GetRequiredService<TimeProvider>()));
        services.AddSingleton<CountRefusal>(static all => code => all.GetService<BrokerPorts>()?.IfOpen?.PublishRefused?.Invoke(code));
        services.AddSingleton<PublishMethods>();
        services.AddSingleton<SubscriptionPlaces>();
        services.AddSingleton<ReadMethods>();
        return services;
    }

    /// <summary>Serves every request of a pipeline branch as gRPC: that of the gRPC listener only.</summary>
    public static void UseGoQueueGrpc(this IApplicationBuilder branch)
    {
        branch.UseRouting();
        branch.Use(branch.ApplicationServices.GetRequiredService<GrpcFrontDoor>().InvokeAsync);
        branch.UseEndpoints(Map);
    }

    private static void Map(IEndpointRouteBuilder endpoints)
    {
        // Before the generated methods of the same names, which nobody has overridden.
        const int First = -1;
        EndsWithTheNodeAttribute endsWithTheNode = new();
        AllowAnonymousAttribute everybody = new();
        endpoints.MapGrpcService(endpoints.ServiceProvider.GetRequiredService<PublishMethods>().Definition).WithOrder(First)
            .WithMetadata(new NeedsAttribute(AccessActions.Publish, ResourceKind.Topic, NeedsAttribute.Handler));
        endpoints.MapGrpcService(endpoints.ServiceProvider.GetRequiredService<ReadMethods>().Definition).WithOrder(First)
            .WithMetadata(endsWithTheNode, new NeedsAttribute(AccessActions.Consume, ResourceKind.Topic, NeedsAttribute.Handler));

        endpoints.MapGrpcService<GoQueueService>();
        endpoints.MapGrpcService<ClusterService>();
        endpoints.MapGrpcService<NodeService>();
        endpoints.MapGrpcService<AccessService>();
        endpoints.MapGrpcService<TenantService>();
        endpoints.MapGrpcService<GroupService>();
        endpoints.MapGrpcService<RedriveService>();
        endpoints.MapGrpcService<DelayedService>();
        endpoints.MapGrpcService<TransactionService>();
        endpoints.MapGrpcService<ScheduleService>();
        endpoints.MapGrpcService<SchemaService>();
        endpoints.MapGrpcService<TraceService>();
        endpoints.MapGrpcService<HealthServiceImpl>().WithMetadata(endsWithTheNode, everybody);
        endpoints.MapGrpcService<ReflectionV1ServiceImpl>().WithMetadata(endsWithTheNode, everybody);
        endpoints.MapGrpcService<ReflectionServiceImpl>().WithMetadata(endsWithTheNode, everybody);
    }
}
