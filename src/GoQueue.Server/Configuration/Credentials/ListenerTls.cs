using System.Net.Security;
using GoQueue.Certificates;
using GoQueue.Platform;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>
/// Configures TLS for client listeners. Each new connection uses the latest certificate. If client CAs are configured, a request's
/// <see cref="ConnectionInfo.ClientCertificate"/> is valid and was issued by one of them;
/// <see cref="Protocols.Connections.TlsRequirementMiddleware"/> rejects all other certificates.
/// </summary>
/// <param name="source">The server certificate and the client CAs.</param>
/// <param name="isCertificateRequired">Whether clients without a certificate are rejected.</param>
internal sealed class ListenerTls(CertificateSource source, bool isCertificateRequired)
{
    public CertificateSource Source => source;

    /// <exception cref="CertificateException">A file is invalid, or the key does not match the certificate.</exception>
    public static ListenerTls Load(CertificatePaths paths, bool isCertificateRequired) =>
        new(new CertificateSource(paths, CertificateWatch.CheckValidityPeriod), isCertificateRequired);

    /// <param name="protocols">The ALPN protocols, in order of preference.</param>
    /// <param name="timeout">The handshake timeout.</param>
    /// <param name="log">Logs rejected clients.</param>
    public TlsHandshakeCallbackOptions ToOptions(List<SslApplicationProtocol> protocols, TimeSpan timeout, ILogger log) =>
        new()
        {
            HandshakeTimeout = timeout,
            OnConnection = context => ValueTask.FromResult(OptionsFor(context.Connection, protocols, log)),
        };

    private SslServerAuthenticationOptions OptionsFor(ConnectionContext connection, List<SslApplicationProtocol> protocols, ILogger log)
    {
        TlsCredentials credentials = source.Current;
        bool asks = credentials.Authorities is not null;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = credentials.Own,
            ApplicationProtocols = protocols,
            EnabledSslProtocols = Networking.ServerTlsVersions,
            AllowRenegotiation = false,
            ClientCertificateRequired = asks,
            RemoteCertificateValidationCallback = asks
                ? (_, shown, chain, _) =>
                    RecordCheck(
                        connection,
                        shown is null && !isCertificateRequired
                            ? null
                            : credentials.CheckRemoteCertificate(shown, chain, CertificateUse.Client),
                        log
                    )
                : null,
        };
    }

    /// <summary>Records the validation result and lets the handshake succeed, so that requests can be rejected with a reason.</summary>
    private static bool RecordCheck(ConnectionContext connection, string? flaw, ILogger log)
    {
        connection.Features.Set(new ClientCertificateCheck(flaw));
        if (flaw is not null)
        {
            Log.ClientRefused(
                log,
                connection.RemoteEndPoint?.ToString() ?? "a client",
                connection.Features.Get<ListenerMark>()?.Kind.ToString() ?? "TLS",
                flaw
            );
        }

        return connection.Features.Get<ClientCertificateCheck>() is not null;
    }
}
