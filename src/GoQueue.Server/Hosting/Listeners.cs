using System.Net.Security;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Kafka;
using GoQueue.Server.Runtime;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace GoQueue.Server.Hosting;

/// <summary>Opens the listeners. Their order is part of the contract with <see cref="ServerHost"/>: http, grpc, metrics, and if there are such kafka and the console's own.</summary>
internal static class Listeners
{
    private const int MaxRequestLineBytes = 8 << 10;
    private const int MaxHeaderCount = 100;

    public static void Configure(KestrelServerOptions kestrel, ServerOptions options)
    {
        HandleShares handles = HandleShares.OfThisProcess(options.Http.MaxConnections);
        NodeShortages shortages = kestrel.ApplicationServices.GetRequiredService<NodeShortages>();
        ConnectionPlaces places = new(kestrel.ApplicationServices.GetRequiredService<OpenConnections>(), handles.Connections, handles.WhyNoMoreConnections, () => shortages.Note(Shortage.Connections));
        ILogger log = kestrel.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("GoQueue.Tls");
        kestrel.AddServerHeader = false;
        kestrel.AllowResponseHeaderCompression = false; // nothing secret and attacker-chosen may meet in one compression window
        SetLimits(kestrel.Limits, options.Http);
        options.Grpc.ApplyTo(kestrel.Limits);
        kestrel.ApplicationServices.GetRequiredService<NodeSettings>().OnChange(() =>
        {
            SetTimeouts(kestrel.Limits, options.Http);
            HandleShares shares = HandleShares.OfThisProcess(options.Http.MaxConnections);
            places.Change(shares.Connections, shares.WhyNoMoreConnections);
        });

        ListenerOptions listeners = options.Listeners;
        kestrel.Listen(listeners.Bind, listeners.HttpPort, listen => Open(listen, ListenerKind.Http, options.Tls.Http));
        kestrel.Listen(listeners.Bind, listeners.GrpcPort, listen => Open(listen, ListenerKind.Grpc, options.Tls.Grpc));
        kestrel.Listen(listeners.Bind, listeners.MetricsPort, listen => Open(listen, ListenerKind.Metrics, options.Tls.Metrics));
        if (listeners.KafkaPort is { } kafkaPort)
        {
            kestrel.Listen(listeners.Bind, kafkaPort, listen =>
            {
                Open(listen, ListenerKind.Kafka, options.Tls.Kafka);
                listen.Run(kestrel.ApplicationServices.GetRequiredService<KafkaDoor>().ServeAsync);
            });
        }

        if (options.Console.Port is { } console)
        {
            kestrel.Listen(listeners.Bind, console, listen => Open(listen, ListenerKind.Http, options.Tls.Http, isConsole: true));
        }

        void Open(ListenOptions listen, ListenerKind kind, ListenerTls? tls, bool isConsole = false)
        {
            ListenerMark mark = new(kind, tls is not null, tls?.Source.Current.Authorities is not null) { IsConsole = isConsole };
            listen.Use(next => connection =>
            {
                connection.Features.Set(mark);
                return next(connection);
            });
            listen.Use(next => connection => places.AdmitAsync(connection, next));

            // Without TLS a listener speaks one protocol: there is no handshake in which the caller could name another.
            listen.Protocols = kind == ListenerKind.Grpc ? HttpProtocols.Http2 : tls is null ? HttpProtocols.Http1 : HttpProtocols.Http1AndHttp2;
            if (tls is not null)
            {
                // A caller without TLS passes by it, so that it can read why ClientDoor refuses its requests.
                ConnectionDelegate? behind = null;
                PrefaceWatch handshake = new(PrefaceWatch.Tls, options.Http, TimeProvider.System, (connection, _) => behind!(connection));
                listen.Use(next => connection => handshake.WatchAsync(connection, next));
                listen.UseHttps(tls.ToOptions(ProtocolsOf(kind), options.Http.HeaderTimeout, log));
                listen.Use(next => behind = connection => connection.Features.Get<TurnedAway>() is { } refusal ? LastWords.TurnAwayAsync(connection, refusal.Why) : next(connection));
            }

            if (kind == ListenerKind.Grpc)
            {
                PrefaceWatch preface = new(PrefaceWatch.Http2, options.Http, TimeProvider.System, LastWords.AskForNoTlsAsync);
                listen.Use(next => connection => preface.WatchAsync(connection, next));
            }
        }
    }

    private static List<SslApplicationProtocol> ProtocolsOf(ListenerKind kind) => kind switch
    {
        ListenerKind.Grpc => [SslApplicationProtocol.Http2],
        ListenerKind.Kafka => [],
        _ => [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
    };

    /// <summary>Kestrel has one set of limits for all listeners; what gRPC needs beyond it is lifted per call.</summary>
    private static void SetLimits(KestrelServerLimits limits, HttpOptions http)
    {
        limits.MaxConcurrentConnections = null; // ConnectionPlaces counts them
        SetTimeouts(limits, http);
        limits.MaxRequestHeadersTotalSize = http.MaxHeaderBytes;
        limits.MaxRequestHeaderCount = MaxHeaderCount;
        limits.MaxRequestLineSize = MaxRequestLineBytes;

        // RequestBody holds bodies to the configured size. Kestrel would hang up on a caller that is still sending, who then never sees the 413;
        // without its limit it reads and drops the rest for up to five seconds.
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 240, gracePeriod: TimeSpan.FromSeconds(5));
    }

    /// <summary>Kestrel looks at them when a connection begins.</summary>
    private static void SetTimeouts(KestrelServerLimits limits, HttpOptions http)
    {
        limits.RequestHeadersTimeout = http.HeaderTimeout;
        limits.KeepAliveTimeout = http.IdleTimeout;
    }
}
