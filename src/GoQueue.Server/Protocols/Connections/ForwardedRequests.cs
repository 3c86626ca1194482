using System.Net;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Sqs;
using GoQueue.Server.Security;
using GoQueue.Sqs.Wire;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.Options;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>Gives each request from a trusted proxy the client address in <c>X-Forwarded-For</c>, and applies that address's limit.</summary>
internal sealed class ForwardedRequests(ServerOptions options, OpenConnections open, ILoggerFactory logging)
{
    private const string Header = "X-Forwarded-For";

    private readonly ForwardedHeadersMiddleware headers = new(static _ => Task.CompletedTask, logging, OptionsOf(options.Proxies));

    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Features.Get<ClientConnection>() is not { IsProxy: true, Address: { } proxy } connection)
        {
            return next(http);
        }

        // A client's open quotation mark would hide the entry that the proxy has appended.
        http.Request.Headers[Header] = http.Request.Headers[Header].ToString().Replace('"', ' ');
        headers.ApplyForwarders(http);
        IPAddress client = TrustedProxies.ClientOf(proxy, Caller.AddressOf(http) ?? proxy);
        http.Connection.RemoteIpAddress = client;
        return options.Http.MaxConnectionsPerAddress > 0 ? LimitAsync(http, connection, client, next) : next(http);
    }

    private static IOptions<ForwardedHeadersOptions> OptionsOf(TrustedProxies proxies)
    {
        ForwardedHeadersOptions forwarding = new() { ForwardedHeaders = ForwardedHeaders.XForwardedFor, ForwardLimit = null };
        forwarding.KnownProxies.Clear(); // both lists trust loopback by default
        forwarding.KnownIPNetworks.Clear();
        foreach (System.Net.IPNetwork network in proxies.Networks)
        {
            forwarding.KnownIPNetworks.Add(network);
        }

        return Options.Create(forwarding);
    }

    private static Task RejectAsync(HttpContext http, string reason)
    {
        if (http.Features.CameBy(ListenerKind.Grpc))
        {
            GrpcMiddleware.Refuse(http, GrpcErrors.Of(ErrorCode.Overloaded, reason));
            return Task.CompletedTask;
        }

        return http.Features.CameBy(ListenerKind.Sqs)
            ? SqsReply.WriteErrorAsync(http, SqsErrorCode.RequestThrottled, reason)
            : Problem.WriteAsync(http, ErrorCode.Overloaded, reason);
    }

    private async Task LimitAsync(HttpContext http, ClientConnection connection, IPAddress client, RequestDelegate next)
    {
        if (!open.TryBeginForwarded(connection, client, out string reason))
        {
            await RejectAsync(http, reason);
            return;
        }

        try
        {
            await next(http);
        }
        finally
        {
            open.EndForwarded(connection, client);
        }
    }
}
