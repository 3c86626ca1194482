using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace GoQueue.Server.Tests.Tracing;

/// <summary>Takes OTLP on a loopback port, by gRPC or HTTP, and keeps what came.</summary>
internal sealed class MockCollector : IAsyncDisposable
{
    private readonly WebApplication server;
    private readonly ConcurrentQueue<(string Path, string Body)> requests = new();

    private MockCollector(bool isGrpc, Task? until)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listener => listener.Protocols = isGrpc ? HttpProtocols.Http2 : HttpProtocols.Http1)
        );
        server = builder.Build();
        server.Run(async context =>
        {
            using MemoryStream body = new();
            await context.Request.Body.CopyToAsync(body);
            requests.Enqueue((context.Request.Path, Encoding.Latin1.GetString(body.ToArray())));
            await (until ?? Task.CompletedTask);
            context.Response.ContentType = isGrpc ? "application/grpc" : "application/x-protobuf";
            if (isGrpc)
            {
                await context.Response.Body.WriteAsync(new byte[5]); // a frame with an empty message
                context.Response.AppendTrailer("grpc-status", "0");
            }
        });
    }

    public string Address => server.Urls.Single();

    /// <summary>Paths and bodies, which hold texts as they are.</summary>
    public IReadOnlyCollection<(string Path, string Body)> Requests => requests;

    /// <param name="until">It answers nobody before that.</param>
    public static async Task<MockCollector> StartAsync(bool isGrpc, Task? until = null)
    {
        MockCollector collector = new(isGrpc, until);
        await collector.server.StartAsync();
        return collector;
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
