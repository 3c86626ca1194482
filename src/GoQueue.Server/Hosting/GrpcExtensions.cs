using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using Grpc.HealthCheck;
using Grpc.Reflection;
using Microsoft.AspNetCore.Authorization;

namespace GoQueue.Server.Hosting;

/// <summary>Registers the gRPC server and builds its request pipeline.</summary>
internal static class GrpcExtensions
{
    public static IServiceCollection AddGoQueueGrpc(this IServiceCollection services, GrpcLimits limits, AccessOptions access)
    {
        services.AddGrpc(options =>
        {
            options.IgnoreUnknownServices = true; // the middleware responds to them
            options.MaxReceiveMessageSize = limits.MaxMessageBytes;
            if (access.IsOn || access.Audit.File is not null)
            {
                options.Interceptors.Add<AccessInterceptor>();
            }

            options.CompressionProviders = [new BoundedGzip(limits.MaxMessageBytes)];
        });
        services.AddSingleton(limits);
        services.AddSingleton(static all => new ServedServices(all.GetRequiredService<CallTable>().Services));
        services.AddSingleton<NodeServing>();
        services.AddSingleton(all => all.GetRequiredService<NodeServing>().Health);
        services.AddSingleton(all => new CallWatchdog(limits, all.GetRequiredService<TimeProvider>()));
        services.AddSingleton<GrpcMiddleware>();
        services.AddSingleton(static all => all.GetRequiredService<ServedServices>().ReflectionV1);
        services.AddSingleton(static all => all.GetRequiredService<ServedServices>().ReflectionV1Alpha);

        services.AddSingleton(static all =>
        {
            BrokerPorts? broker = all.GetService<BrokerPorts>();
            return new PublishRecorder(() => broker?.IfOpen?.Publishes, all.GetRequiredService<TimeProvider>());
        });
        return services;
    }

    /// <summary>Serves all requests of a pipeline branch as gRPC. Use it only for the gRPC listener's branch.</summary>
    public static void UseGoQueueGrpc(this IApplicationBuilder branch)
    {
        branch.UseRouting();
        branch.Use(branch.ApplicationServices.GetRequiredService<GrpcMiddleware>().InvokeAsync);
        branch.UseEndpoints(Map);
    }

    private static void Map(IEndpointRouteBuilder endpoints)
    {
        CancelOnShutdownAttribute endsWithTheNode = new();
        AllowAnonymousAttribute anonymous = new();
        endpoints.ServiceProvider.GetRequiredService<CallTable>().MapGrpc(endpoints);
        endpoints.MapGrpcService<HealthServiceImpl>().WithMetadata(endsWithTheNode, anonymous);
        endpoints.MapGrpcService<ReflectionV1ServiceImpl>().WithMetadata(endsWithTheNode, anonymous);
        endpoints.MapGrpcService<ReflectionServiceImpl>().WithMetadata(endsWithTheNode, anonymous);
    }
}
