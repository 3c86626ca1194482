using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace GoQueue.Certificates;

/// <summary>The usage of a certificate.</summary>
public enum CertificateUse
{
    /// <summary>TLS server authentication.</summary>
    Server,

    /// <summary>TLS client authentication.</summary>
    Client,
}

/// <summary>Issues certificates with P-256 keys, which all modern TLS libraries support.</summary>
public static class CertificateMaker
{
    /// <summary>New certificates are backdated by this much so that they are valid despite clock skew.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromHours(1);

    /// <summary>Creates a CA that issues certificates directly, without intermediates.</summary>
    public static X509Certificate2 CreateAuthority(string name, DateTimeOffset now, TimeSpan validity)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new(NameOf(name), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: true,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request.CreateSelfSigned(now - ClockSkew, now + validity);
    }

    /// <summary>Issues a certificate with its private key. The certificate expires no later than the CA.</summary>
    /// <param name="authority">The CA certificate with its private key.</param>
    /// <param name="name">The common name.</param>
    /// <param name="hosts">The host names and IP addresses of a server.</param>
    /// <param name="uses">At least one usage.</param>
    /// <param name="now">The time of issue.</param>
    /// <param name="validity">The validity period from that time.</param>
    public static X509Certificate2 Issue(
        X509Certificate2 authority,
        string name,
        IReadOnlyCollection<string> hosts,
        IReadOnlyCollection<CertificateUse> uses,
        DateTimeOffset now,
        TimeSpan validity
    )
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new(NameOf(name), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: false,
                hasPathLengthConstraint: false,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([.. uses.Select(static use => new Oid(OidOf(use)))], critical: false)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, includeKeyIdentifier: true, includeIssuerAndSerial: false)
        );
        if (hosts.Count > 0)
        {
            request.CertificateExtensions.Add(NamesOf(hosts));
        }

        DateTimeOffset begin = new(authority.NotBefore);
        DateTimeOffset end = new(authority.NotAfter);
        DateTimeOffset from = now - ClockSkew > begin ? now - ClockSkew : begin;
        DateTimeOffset to = now + validity < end ? now + validity : end;
        using X509Certificate2 issued = request.Create(authority, from, to, SerialNumber());
        return issued.CopyWithPrivateKey(key);
    }

    internal static string OidOf(CertificateUse use) => use == CertificateUse.Server ? "1.3.6.1.5.5.7.3.1" : "1.3.6.1.5.5.7.3.2";

    private static X500DistinguishedName NameOf(string name)
    {
        X500DistinguishedNameBuilder builder = new();
        builder.AddCommonName(name);
        return builder.Build();
    }

    private static X509Extension NamesOf(IEnumerable<string> hosts)
    {
        SubjectAlternativeNameBuilder names = new();
        foreach (string host in hosts)
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        return names.Build();
    }

    /// <summary>Returns a positive serial number with enough random bits to be unique.</summary>
    private static byte[] SerialNumber()
    {
        byte[] number = RandomNumberGenerator.GetBytes(16);
        number[0] = (byte)((number[0] & 0x7f) | 0x40);
        return number;
    }
}
