using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace GoQueue.Server.Configuration;

/// <summary>Finds a certificate that clients would reject. A node starts with such a certificate, and its probes succeed.</summary>
internal static class CertificatePreview
{
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(5);

    /// <summary>Checks <c>tls.certificate</c> if it is an existing PEM file.</summary>
    public static void Check(EffectiveConfiguration values, List<string> problems, TimeProvider time)
    {
        Option<string> option = TlsCatalog.AllListeners.Certificate;
        using X509Certificate2? certificate = Read(values.Get(option).Trim());
        if (certificate is null)
        {
            return;
        }

        string where = $"{option.Key} ({values.SourceOf(option)})";
        DateTime now = time.GetUtcNow().UtcDateTime;
        if (certificate.NotAfter.ToUniversalTime() < now || certificate.NotBefore.ToUniversalTime() > now + ClockSkew)
        {
            problems.Add($"{where}: the certificate has expired or is not valid yet");
        }

        bool servesGrpc = values.Get(TlsCatalog.Grpc.Certificate).Trim().Equals(TlsCatalog.Shared, StringComparison.OrdinalIgnoreCase);
        if (
            servesGrpc
            && (HostOf(OptionCatalog.AdvertiseGrpc) ?? HostOf(OptionCatalog.AdvertisePeer)) is { } host
            && Uri.CheckHostName(host) != UriHostNameType.Unknown
            && !certificate.MatchesHostname(host)
        )
        {
            problems.Add($"{where}: the certificate is not valid for the advertised host {host}");
        }

        string? HostOf(Option<string> address) => ClusterTexts.EndpointOrNone(values.Get(address), needsPort: false)?.Host;
    }

    private static X509Certificate2? Read(string path)
    {
        try
        {
            return X509Certificate2.CreateFromPem(File.ReadAllText(path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return null;
        }
    }
}
