using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>A certificate with its key, and the authorities that others are checked against, as the files had them at one time.</summary>
internal sealed class TlsCredentials(KeyPair pair, Authorities? authorities)
{
    /// <summary>What this node shows.</summary>
    public SslStreamCertificateContext Own { get; } = SslStreamCertificateContext.Create(pair.Certificate, pair.Chain, offline: true);

    /// <summary>Null when nobody is asked for a certificate.</summary>
    public Authorities? Authorities => authorities;

    /// <summary>The DNS names that the certificate is issued for.</summary>
    public HostNames Names { get; } = new(
        pair.Certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(static names => names.EnumerateDnsNames()));

    public DateTimeOffset Expires { get; } = new(pair.Certificate.NotAfter);

    public DateTimeOffset Begins { get; } = new(pair.Certificate.NotBefore);

    /// <summary>Null when other nodes with the same authorities take this certificate now, else why they do not.</summary>
    public string? FlawAmongNodes() => authorities?.FlawOf(pair.Certificate, pair.Chain);

    /// <summary>Null when the other side's certificate is accepted, else why it is not.</summary>
    /// <param name="shown">Null when it showed none.</param>
    /// <param name="chain">What came with it.</param>
    /// <param name="use">What it has to be meant for; null for anything.</param>
    public string? FlawOf(X509Certificate? shown, X509Chain? chain, CertificateUse? use = null) =>
        shown is not X509Certificate2 certificate ? "no certificate was presented"
        : authorities is null ? "no CA is configured to verify the certificate"
        : authorities.FlawOf(certificate, chain?.ChainElements.Select(static element => element.Certificate) ?? [], use);
}
