using System.Net.Security;

namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// The user's TLS options for one connection, with what <see cref="SocketsHttpHandler"/> sets itself: the name of the server and HTTP/2.
/// </summary>
internal static class TlsOptions
{
    public static SslClientAuthenticationOptions ForHttp2(SslClientAuthenticationOptions? given, string host)
    {
        SslClientAuthenticationOptions own = new();
        if (given is not null)
        {
            own.AllowRenegotiation = given.AllowRenegotiation;
            own.AllowTlsResume = given.AllowTlsResume;
            own.CertificateChainPolicy = given.CertificateChainPolicy;
            own.CertificateRevocationCheckMode = given.CertificateRevocationCheckMode;
            own.CipherSuitesPolicy = given.CipherSuitesPolicy;
            own.ClientCertificateContext = given.ClientCertificateContext;
            own.ClientCertificates = given.ClientCertificates;
            own.EnabledSslProtocols = given.EnabledSslProtocols;
            own.EncryptionPolicy = given.EncryptionPolicy;
            own.LocalCertificateSelectionCallback = given.LocalCertificateSelectionCallback;
            own.RemoteCertificateValidationCallback = given.RemoteCertificateValidationCallback;
#if NET10_0_OR_GREATER
            if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows())
            {
                own.AllowRsaPkcs1Padding = given.AllowRsaPkcs1Padding;
                own.AllowRsaPssPadding = given.AllowRsaPssPadding;
            }
#endif
        }

        own.TargetHost = host;
        own.ApplicationProtocols = [SslApplicationProtocol.Http2];
        return own;
    }
}
