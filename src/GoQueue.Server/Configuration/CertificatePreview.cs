using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace GoQueue.Server.Configuration;

/// <summary>Finds a certificate that clients would reject. A node starts with such a certificate, and its probes succeed.</summary>
internal static class CertificatePreview
{
    /// <summary>Checks <c>tls.certificate</c> if it is an existing PEM file.</summary>
    public static void Check(EffectiveConfiguration values, List<string> problems, TimeProvider time)
    {
        Option<string> option = TlsCatalog.AllListeners.Certificate;
        using X509Certificate2? certificate = Read(values.Get(option).Trim());
        if (certificate is null)
        {
            return;
        }

        Option<string>[] addresses =
        [
            OptionCatalog.AdvertisePeer,
            OptionCatalog.AdvertiseHttp,
            OptionCatalog.AdvertiseGrpc,
            OptionCatalog.AdvertiseKafka,
        ];
        string[] allowed = HostNames.TryParse(values.Get(NetworkAccessCatalog.AllowedHosts), out string[] names) ? names : [];
        string[] advertised =
        [
            .. addresses.Select(one => ClusterTexts.EndpointOrNone(values.Get(one), needsPort: false)?.Host).OfType<string>(),
        ];
        string where = $"{option.Key} ({values.SourceOf(option)})";
        if (certificate.NotAfter.ToUniversalTime() < time.GetUtcNow().UtcDateTime)
        {
            problems.Add($"{where}: the certificate has expired");
        }

        if (advertised.Length > 0 && !advertised.Concat(allowed).Any(host => Covers(certificate, host)))
        {
            problems.Add($"{where}: the certificate is valid for no advertised or allowed host, such as {advertised[0]}");
        }
    }

    private static bool Covers(X509Certificate2 certificate, string host) =>
        Uri.CheckHostName(host) != UriHostNameType.Unknown && certificate.MatchesHostname(host);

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
