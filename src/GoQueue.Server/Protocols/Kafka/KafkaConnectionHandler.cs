using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using System.Net.Sockets;
using GoQueue.Core.Peers;
using GoQueue.Kafka.Serving;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Security.Tenants;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Protocols.Kafka;

/// <summary>
/// Passes Kafka connections to the protocol implementation, with the broker's operations and the same access checks as the other listeners.
/// </summary>
internal sealed class KafkaConnectionHandler(
    KafkaPorts ports,
    Authorizer authorizer,
    AccessMiddleware access,
    CallerAuthentication authentication,
    CredentialCheck credentials,
    QuotaGate quotas,
    AuditLog audit,
    RequestMemory requests,
    ResponseMemory responses,
    ServerOptions options,
    IMeterFactory meters,
    TimeProvider time,
    ILoggerFactory logging
)
{
    private const string LogCategory = "GoQueue.Server.Kafka.KafkaDoor";

    private readonly ILogger log = logging.CreateLogger(LogCategory);
    private readonly KafkaListener listener = new(
        ports,
        new KafkaLimits { RequestTimeout = options.Http.HeaderTimeout },
        meters,
        time,
        logging.CreateLogger(LogCategory)
    );

    public async Task ServeAsync(ConnectionContext connection)
    {
        ListenerMark mark = connection.Features.GetRequiredFeature<ListenerMark>();
        string remote = connection.RemoteEndPoint?.ToString() ?? "a client";
        string? flaw =
            !mark.IsEncrypted ? null
            : connection.Features.Get<ITlsHandshakeFeature>() is null ? "this port requires TLS; set security.protocol to SSL or SASL_SSL"
            : mark.AsksForCertificates
                ? (
                    connection.Features.Get<ClientCertificateCheck>() ?? new ClientCertificateCheck("no client certificate was verified")
                ).RejectionReason
            : null;
        if (flaw is not null)
        {
            KafkaLog.ClientRefused(log, remote, flaw);
            return;
        }

        if (!ports.IsServing)
        {
            return; // the client retries or uses another node
        }

        if (mark.IsExternal && ports.Image.Level < FeatureLevel.ExternalKafkaListener)
        {
            KafkaLog.ClientRefused(log, remote, "the external Kafka listener is available once the upgrade of all nodes is finalized");
            return;
        }

        KafkaCaller caller = new(connection, authorizer, access, authentication, credentials, quotas, audit, requests, responses)
        {
            IsExternal = mark.IsExternal,
        };
        await caller.AuthenticateByCertificateAsync();
        if (mark.IsEncrypted || StreamOf(connection) is not { } socket)
        {
            await listener.ServeAsync(connection.Transport, caller, connection.ConnectionClosed);
            return;
        }

        // Write responses directly to the socket. Kestrel's pipe would copy all records and switch threads for each chunk.
        PipeWriter direct = PipeWriter.Create(socket, new StreamPipeWriterOptions(minimumBufferSize: 64 << 10));
        try
        {
            await listener.ServeAsync(new Ends(connection.Transport.Input, direct), caller, connection.ConnectionClosed);
        }
        finally
        {
            await direct.CompleteAsync(new ConnectionAbortedException()); // discards any unsent response data
        }
    }

    /// <summary>Returns a stream over the socket, or null if the connection is closed.</summary>
    private static NetworkStream? StreamOf(ConnectionContext connection)
    {
        try
        {
            return connection.Features.Get<IConnectionSocketFeature>()?.Socket is { } socket
                ? new NetworkStream(socket, ownsSocket: false)
                : null;
        }
        catch (Exception gone) when (gone is IOException or ObjectDisposedException)
        {
            return null;
        }
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
