using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>A snapshot of a certificate, its private key and the trusted CAs.</summary>
internal sealed class TlsCredentials(KeyPair pair, Authorities? authorities)
{
    /// <summary>The certificate that this node presents.</summary>
    public SslStreamCertificateContext Own { get; } = SslStreamCertificateContext.Create(pair.Certificate, pair.Chain, offline: true);

    /// <summary>The trusted CAs; null if no certificate is requested from the other side.</summary>
    public Authorities? Authorities => authorities;

    /// <summary>The DNS names that the certificate is issued for.</summary>
    public HostNames Names { get; } =
        new(
            pair.Certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(static names => names.EnumerateDnsNames())
        );

    public DateTimeOffset Expires { get; } = new(pair.Certificate.NotAfter);

    public DateTimeOffset Begins { get; } = new(pair.Certificate.NotBefore);

    /// <summary>Returns why peers with the same CAs would reject this certificate now, or null.</summary>
    public string? CheckOwnCertificate() => authorities?.FlawOf(pair.Certificate, pair.Chain);

    /// <summary>Validates the remote certificate. Returns an error message, or null if it is accepted.</summary>
    /// <param name="shown">The presented certificate, or null.</param>
    /// <param name="chain">The presented chain.</param>
    /// <param name="use">The required key usage; null for any.</param>
    public string? CheckRemoteCertificate(X509Certificate? shown, X509Chain? chain, CertificateUse? use = null) =>
        shown is not X509Certificate2 certificate ? "no certificate was presented"
        : authorities is null ? "no CA is configured to verify the certificate"
        : authorities.FlawOf(certificate, chain?.ChainElements.Select(static element => element.Certificate) ?? [], use);
}
