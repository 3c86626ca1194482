using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace GoQueue.Certificates;

/// <summary>A set of trusted certificate authorities (CAs). This class does not verify host names.</summary>
public sealed class Authorities
{
    private readonly X509Certificate2Collection trusted;

    private Authorities(X509Certificate2Collection trusted)
    {
        this.trusted = trusted;
    }

    /// <summary>Reads the CA certificates from a PEM file.</summary>
    /// <exception cref="CertificateException">The file contains no certificate.</exception>
    public static Authorities Read(StoredFile file) => new(KeyPair.CertificatesOf(file));

    /// <summary>Returns null if a trusted CA issued the certificate and it is currently valid. Otherwise returns the reason.</summary>
    /// <param name="certificate">The certificate that the peer presented.</param>
    /// <param name="others">The intermediate certificates presented with it.</param>
    /// <param name="use">The required usage, if the certificate declares its usages. Null accepts any usage.</param>
    public string? FlawOf(X509Certificate2 certificate, IEnumerable<X509Certificate2> others, CertificateUse? use = null)
    {
        using X509Chain chain = new();
        chain.ChainPolicy = Policy(others);
        if (use is { } wanted)
        {
            chain.ChainPolicy.ApplicationPolicy.Add(new Oid(CertificateMaker.OidOf(wanted)));
        }

        return chain.Build(certificate) ? null : Describe(certificate, chain.ChainStatus);
    }

    /// <summary>Returns a chain policy for connections that .NET validates.</summary>
    public X509ChainPolicy Policy(IEnumerable<X509Certificate2> others)
    {
        X509ChainPolicy policy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck, // A private CA publishes no revocation lists.
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(trusted);
        policy.ExtraStore.AddRange(others.ToArray());
        return policy;
    }

    /// <summary>Explains why chain validation failed.</summary>
    public static string Describe(X509Certificate2 certificate, IReadOnlyCollection<X509ChainStatus> found)
    {
        X509ChainStatusFlags all = found.Aggregate(X509ChainStatusFlags.NoError, static (sum, one) => sum | one.Status);
        string who = $"the certificate '{certificate.Subject}'";
        if ((all & X509ChainStatusFlags.NotTimeValid) != 0)
        {
            DateTimeOffset now = DateTimeOffset.UtcNow;
            DateTimeOffset begins = new(certificate.NotBefore);
            DateTimeOffset ends = new(certificate.NotAfter);
            return now > ends ? $"{who} expired at {Text(ends)}: renew it"
                : now < begins ? $"{who} is not valid before {Text(begins)}: check the clocks; this machine's time is {Text(now)}"
                : $"{who} has a CA certificate that is expired or not yet valid: renew the CA certificate";
        }

        return (all & (X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain)) != 0
                ? $"{who} does not chain to a trusted CA; it was issued by '{certificate.Issuer}': trust that CA, or append the intermediate certificates to the certificate file"
            : (all & X509ChainStatusFlags.NotValidForUsage) != 0
                ? $"{who} is not valid for this usage: request one whose extended key usage allows it"
            : $"{who} was rejected: {string.Join("; ", found.Select(static status => status.StatusInformation.Trim()).Distinct(StringComparer.Ordinal))}";
    }

    private static string Text(DateTimeOffset time) => time.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture);
}
