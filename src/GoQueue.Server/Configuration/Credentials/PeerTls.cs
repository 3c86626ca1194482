using System.Net.Security;
using System.Security.Authentication;
using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>
/// Mutual TLS between nodes. Each side accepts only certificates that chain to the cluster's own CA, and any such certificate identifies a
/// node. Host names are not verified, because nodes move.
/// </summary>
internal sealed class PeerTls(CertificateSource source)
{
    /// <summary>Loads the certificate chain, its private key and the CA certificates.</summary>
    /// <exception cref="CertificateException">A file is invalid, or the key does not match the certificate.</exception>
    public static PeerTls Load(CertificatePaths paths) =>
        new(new CertificateSource(paths, static credentials => credentials.CheckOwnCertificate()));

    public CertificateSource Source => source;

    /// <summary>Returns the cause of a handshake failure. The framework's messages often only refer to the inner exception.</summary>
    public static string ReasonOf(AuthenticationException failure) =>
        failure.InnerException is { } cause && failure.Message.Contains("see inner exception", StringComparison.Ordinal)
            ? cause.Message
            : failure.Message;

    public async Task<SslStream> AcceptAsync(Stream connection, CancellationToken cancellationToken)
    {
        TlsCredentials credentials = source.Current;
        SslStream stream = new(connection);
        string? flaw = null;
        SslServerAuthenticationOptions options = new()
        {
            ServerCertificateContext = credentials.Own,
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = (_, shown, chain, _) => (flaw = credentials.CheckRemoteCertificate(shown, chain)) is null,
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
            RemoteCertificateValidationCallback = (_, shown, chain, _) => (flaw = credentials.CheckRemoteCertificate(shown, chain)) is null,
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
