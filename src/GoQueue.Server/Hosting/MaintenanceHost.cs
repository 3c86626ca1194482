using System.Net.Security;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;
using GoQueue.Server.Protocols.Rest;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace GoQueue.Server.Hosting;

/// <summary>Runs instead of a node in maintenance mode. It keeps the container alive and leaves the data directory unlocked.</summary>
internal static class MaintenanceHost
{
    public static async Task RunAsync(ServerOptions options, ILogger log, CancellationToken stopping)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                Listen(kestrel, options.Listeners.HttpPort, options.Tls.Http);
                Listen(kestrel, options.Listeners.MetricsPort, options.Tls.Metrics);
            });
        await using WebApplication app = builder.Build();
        app.Run(RespondAsync);
        await app.StartAsync(CancellationToken.None);
        Log.InMaintenance(log, options.NodeId.Value);
        await app.WaitForShutdownAsync(stopping);

        void Listen(KestrelServerOptions kestrel, int port, Configuration.Credentials.ListenerTls? tls) =>
            kestrel.Listen(options.Listeners.Bind, port, listen =>
            {
                if (tls is not null)
                {
                    listen.UseHttps(tls.ToOptions([SslApplicationProtocol.Http11], options.Http.HeaderTimeout, log));
                }
            });
    }

    private static Task RespondAsync(HttpContext http)
    {
        if (http.Request.Path != "/health")
        {
            return Problem.WriteAsync(http, ErrorCode.ShuttingDown, "this node is in maintenance mode; use another node");
        }

        http.Response.ContentType = "application/json";
        return http.Response.WriteAsync("""{"status":"maintenance"}""", http.RequestAborted);
    }
}
