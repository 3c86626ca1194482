using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Kafka;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.WebConsole;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Tenants;
using Microsoft.AspNetCore.ResponseCompression;

namespace GoQueue.Server.Protocols;

internal static class ProtocolServices
{
    /// <summary>Registers the call table and the shared parts of REST, OpenAPI, Kafka and the web console.</summary>
    public static void AddProtocols(this IServiceCollection services, ServerOptions options)
    {
        services.AddSingleton<StaleMetadataGuard>();
        services.AddSingleton<CallTable>();
        services.AddSingleton<RestContext>();
        services.AddSingleton<LongPolls>();
        services.AddSingleton<RequestMemory>();
        services.AddSingleton<ResponseMemory>();
        services.AddSingleton<OpenCalls>();
        services.AddSingleton(all => new BodyMemory(
            options.Http,
            all.GetRequiredService<MemoryBudget>(),
            all.GetRequiredService<ShareRejections>()
        ));
        services.AddSingleton(all => new OpenConnections(
            options.Http,
            options.Proxies,
            all.GetRequiredService<ConnectionShares>(),
            all.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<HttpMetrics>();
        services.AddSingleton<HttpMiddleware>();
        services.AddSingleton<BrowserGuard>();
        services.AddSingleton<ProxyProtocol>();
        services.AddSingleton<ForwardedRequests>();
        services.AddSingleton<KafkaPorts>();
        services.AddSingleton<KafkaConnectionHandler>();
        services.AddSingleton<ConsoleFiles>();
        services.AddSingleton<ConsoleMiddleware>();
        services.AddRouting();
        services.AddDocumentation();
        services.AddResponseCompression(static compression =>
        {
            compression.EnableForHttps = true;
            compression.Providers.Add<GzipCompressionProvider>();
            compression.MimeTypes = ["application/json"];
        });
    }
}
