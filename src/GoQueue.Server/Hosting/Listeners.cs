using System.Net.Security;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Kafka;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Tenants;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Configures the listeners. <see cref="ServerHost"/> depends on their order: HTTP, gRPC, metrics, then Kafka, SQS, external Kafka and the
/// console if enabled.
/// </summary>
internal static class Listeners
{
    private const int MaxRequestLineBytes = 8 << 10;
    private const int MaxHeaderCount = 100;

    public static void Configure(KestrelServerOptions kestrel, ServerOptions options)
    {
        FileDescriptorBudget handles = FileDescriptorBudget.OfThisProcess(options.Http.MaxConnections);
        NodeShortages shortages = kestrel.ApplicationServices.GetRequiredService<NodeShortages>();
        ConnectionLimiter limiter = new(
            kestrel.ApplicationServices.GetRequiredService<OpenConnections>(),
            handles.Connections,
            handles.ConnectionLimitMessage,
            () => shortages.Record(Shortage.Connections)
        );
        ConnectionPacer pacer = new();
        ConnectionShares shares = kestrel.ApplicationServices.GetRequiredService<ConnectionShares>();
        shares.Limit = handles.Connections;
        ILogger log = kestrel.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("GoQueue.Tls");
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true; // a proxy that terminates TLS forwards the scheme https over plaintext HTTP/2
        kestrel.AllowResponseHeaderCompression = false; // secrets and attacker-chosen data must not be compressed together
        SetLimits(kestrel.Limits, options.Http);
        options.Grpc.ApplyTo(kestrel.Limits);
        kestrel
            .ApplicationServices.GetRequiredService<NodeSettings>()
            .OnChange(() =>
            {
                SetTimeouts(kestrel.Limits, options.Http);
                FileDescriptorBudget budget = FileDescriptorBudget.OfThisProcess(options.Http.MaxConnections);
                limiter.Change(budget.Connections, budget.ConnectionLimitMessage);
                shares.Limit = budget.Connections;
            });

        ListenerOptions listeners = options.Listeners;
        Listen(listeners.HttpPort, ListenerKind.Http, options.Tls.Http);
        Listen(listeners.GrpcPort, ListenerKind.Grpc, options.Tls.Grpc);
        Listen(listeners.MetricsPort, ListenerKind.Metrics, options.Tls.Metrics);
        if (listeners.KafkaPort is { } kafkaPort)
        {
            Listen(kafkaPort, ListenerKind.Kafka, options.Tls.Kafka);
        }

        if (listeners.SqsPort is { } sqsPort)
        {
            Listen(sqsPort, ListenerKind.Sqs, options.Tls.Sqs);
        }

        if (listeners.KafkaExternalPort is { } externalPort)
        {
            Listen(externalPort, ListenerKind.Kafka, options.Tls.Kafka, isExternal: true);
        }

        if (options.Console.Port is { } console)
        {
            Listen(console, ListenerKind.Http, options.Tls.Http, isConsole: true);
        }

        void Listen(int port, ListenerKind kind, ListenerTls? tls, bool isConsole = false, bool isExternal = false)
        {
            ListenerMark mark = new(kind, tls is not null, tls?.Source.Current.Authorities is not null)
            {
                IsConsole = isConsole,
                IsExternal = isExternal,
            };
            RejectingEndPoint address = new(listeners.Bind, port, connection =>
            {
                shortages.Record(Shortage.Connections);
                connection.Features.Set(mark);

                // Over TLS, the reason would require a handshake, which holds the descriptor for as long as the client chooses.
                return mark.IsEncrypted ? Task.CompletedTask : ConnectionRejection.RejectAsync(connection, handles.ReserveMessage);
            });
            kestrel.Listen(address, listen => Open(listen, mark, tls));
        }

        void Open(ListenOptions listen, ListenerMark mark, ListenerTls? tls)
        {
            ListenerKind kind = mark.Kind;
            listen.Use(next =>
                connection =>
                {
                    connection.Features.Set(mark);
                    return next(connection);
                }
            );
            if (kind is ListenerKind.Grpc or ListenerKind.Kafka)
            {
                // These clients choose another node when a connection fails. HTTP stays open for health checks.
                NodeState node = kestrel.ApplicationServices.GetRequiredService<NodeState>();
                listen.Use(next => connection => node.IsWithdrawn() ? Task.CompletedTask : next(connection));
            }

            if (options.Proxies.UsesProtocolOn(mark))
            {
                listen.Use(kestrel.ApplicationServices.GetRequiredService<ProxyProtocol>().AcceptAsync);
            }

            listen.Use(next => connection => limiter.AdmitAsync(connection, next));

            // A plaintext listener supports one protocol, because there is no ALPN negotiation.
            listen.Protocols =
                kind == ListenerKind.Grpc ? HttpProtocols.Http2
                : tls is null ? HttpProtocols.Http1
                : HttpProtocols.Http1AndHttp2;
            if (tls is not null)
            {
                // Plaintext clients bypass TLS, so that they can read the error from TlsRequirementMiddleware.
                ConnectionDelegate? behind = null;
                PrefaceWatch handshake = new(PrefaceWatch.Tls, options.Http, TimeProvider.System, (connection, _) => behind!(connection));
                listen.Use(next => connection => handshake.WatchAsync(connection, next));
                listen.Use(pacer.Connections);
                listen.UseHttps(tls.ToOptions(ProtocolsOf(kind), options.Http.HeaderTimeout, log));
                listen.Use(next =>
                    behind = connection =>
                        connection.Features.Get<PendingRejection>() is { } rejection
                            ? ConnectionRejection.RejectAsync(connection, rejection.Reason)
                            : next(connection)
                );
            }

            if (kind == ListenerKind.Grpc)
            {
                PrefaceWatch preface = new(PrefaceWatch.Http2, options.Http, TimeProvider.System, ConnectionRejection.RejectTlsAsync);
                listen.Use(next => connection => preface.WatchAsync(connection, next));
                listen.Use(pacer.Connections);
            }
            else if (kind == ListenerKind.Kafka)
            {
                listen.Use(pacer.Connections);
                listen.Run(kestrel.ApplicationServices.GetRequiredService<KafkaConnectionHandler>().ServeAsync);
            }
        }
    }

    private static List<SslApplicationProtocol> ProtocolsOf(ListenerKind kind) =>
        kind switch
        {
            ListenerKind.Grpc => [SslApplicationProtocol.Http2],
            ListenerKind.Kafka => [],
            _ => [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        };

    /// <summary>Sets the limits that Kestrel shares across all listeners. gRPC lifts some of them per call.</summary>
    private static void SetLimits(KestrelServerLimits limits, HttpOptions http)
    {
        limits.MaxConcurrentConnections = null; // enforced by ConnectionLimiter
        SetTimeouts(limits, http);
        limits.MaxRequestHeadersTotalSize = http.MaxHeaderBytes;
        limits.MaxRequestHeaderCount = MaxHeaderCount;
        limits.MaxRequestLineSize = MaxRequestLineBytes;

        // RequestBody enforces the configured size. Kestrel's limit would disconnect a client that is still sending, which would never see
        // the 413. Without that limit, Kestrel drains the rest for up to five seconds.
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 240, gracePeriod: TimeSpan.FromSeconds(5));
    }

    /// <summary>Sets the timeouts, which Kestrel reads when a connection opens.</summary>
    private static void SetTimeouts(KestrelServerLimits limits, HttpOptions http)
    {
        limits.RequestHeadersTimeout = http.HeaderTimeout;
        limits.KeepAliveTimeout = http.IdleTimeout;
    }
}
