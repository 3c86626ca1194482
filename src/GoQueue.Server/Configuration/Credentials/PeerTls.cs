using System.Net.Security;
using System.Security.Authentication;
using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>
/// Mutual TLS between nodes: each side shows a certificate, and takes the other's only when it chains to the configured authority. That authority
/// is the cluster's own: whoever it certifies is a node. Names in certificates are not compared with host names, because nodes move.
/// </summary>
internal sealed class PeerTls(CertificateSource source)
{
    /// <summary>Reads the files: the certificate (with intermediates after it), its key, the authorities.</summary>
    /// <exception cref="CertificateException">A file is not what it should be, or key and certificate do not belong together.</exception>
    public static PeerTls Load(CertificateNames names) => new(new CertificateSource(names, static credentials => credentials.FlawAmongNodes()));

    public CertificateSource Source => source;

    /// <summary>Why a handshake failed. The framework's own failures only point to what is inside them.</summary>
    public static string ReasonOf(AuthenticationException failure) =>
        failure.InnerException is { } cause && failure.Message.Contains("see inner exception", StringComparison.Ordinal) ? cause.Message : failure.Message;

    public async Task<SslStream> AcceptAsync(Stream connection, CancellationToken cancellationToken)
    {
        TlsCredentials credentials = source.Current;
        SslStream stream = new(connection);
        string? flaw = null;
        SslServerAuthenticationOptions options = new()
        {
            ServerCertificateContext = credentials.Own,
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = (_, shown, chain, _) => (flaw = credentials.FlawOf(shown, chain)) is null,
        };
        try
        {
            await stream.AuthenticateAsServerAsync(options, cancellationToken);
        }
        catch (AuthenticationException failure) when (flaw is not null)
        {
            throw new AuthenticationException(flaw, failure);
        }

        return stream;
    }

    public async Task<SslStream> ConnectAsync(Stream connection, string host, CancellationToken cancellationToken)
    {
        TlsCredentials credentials = source.Current;
        SslStream stream = new(connection);
        string? flaw = null;
        SslClientAuthenticationOptions options = new()
        {
            TargetHost = host,
            ClientCertificateContext = credentials.Own,
            RemoteCertificateValidationCallback = (_, shown, chain, _) => (flaw = credentials.FlawOf(shown, chain)) is null,
        };
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellationToken);
        }
        catch (AuthenticationException failure) when (flaw is not null)
        {
            throw new AuthenticationException(flaw, failure);
        }

        return stream;
    }
}
