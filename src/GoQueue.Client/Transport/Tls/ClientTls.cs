using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;

namespace GoQueue.Client.Transport.Tls;

/// <summary>
/// Builds TLS options from <see cref="TlsFiles"/>. Certificate validation is the framework's, with better error messages.
/// </summary>
internal static class ClientTls
{
    /// <exception cref="CertificateException">A file is invalid.</exception>
    public static SslClientAuthenticationOptions Of(TlsFiles files)
    {
        SslClientAuthenticationOptions options = new() { RemoteCertificateValidationCallback = Check };
        if (files.Authority is { } authority)
        {
            options.CertificateChainPolicy = Authorities.Read(StoredFile.Read(authority)).Policy([]);
        }

        if (files.Certificate is { } certificate)
        {
            KeyPair own = KeyPair.Read(StoredFile.Read(certificate), Read(files.Key), Read(files.Password));
            options.ClientCertificateContext = SslStreamCertificateContext.Create(own.Certificate, own.Chain, offline: true);
        }
        else if (files.Key is not null || files.Password is not null)
        {
            throw new CertificateException(
                $"{files.Key ?? files.Password} was given without a certificate: also specify the certificate file"
            );
        }

        return options;
    }

    private static StoredFile? Read(string? path) => path is null ? null : StoredFile.Read(path);

    /// <summary>Whether the CA file contains the node's own certificate, which then needs no root, as in OpenSSL and Go.</summary>
    private static bool IsListed(X509Certificate? shown, X509Chain chain) =>
        shown is X509Certificate2 certificate
        && chain.ChainPolicy.CustomTrustStore.Any(listed => listed.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span))
        && chain.ChainStatus.All(static one => one.Status is X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot);

    /// <summary>
    /// Accepts the certificates that default validation accepts or that are listed. Throws a descriptive error for the others.
    /// </summary>
    private static bool Check(object sender, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors)
    {
        if (chain is not null && IsListed(shown, chain))
        {
            errors &= ~SslPolicyErrors.RemoteCertificateChainErrors;
        }

        if (errors != SslPolicyErrors.None)
        {
            string host = (sender as SslStream)?.TargetHostName ?? "the node";
            throw new CertificateRefusedException(
                shown is not X509Certificate2 certificate ? $"{host} presented no certificate"
                : (errors & SslPolicyErrors.RemoteCertificateChainErrors) != 0 && chain is not null
                    ? Authorities.Describe(certificate, chain.ChainStatus)
                : $"the certificate of {host} is for {NamesOf(certificate)}: connect with one of these names, or issue a certificate for this host name"
            );
        }

        return errors == SslPolicyErrors.None;
    }

    private static string NamesOf(X509Certificate2 certificate)
    {
        X509SubjectAlternativeNameExtension? names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        string[] all =
        [
            .. names?.EnumerateDnsNames() ?? [],
            .. names?.EnumerateIPAddresses().Select(static (IPAddress address) => address.ToString()) ?? [],
        ];
        return all.Length > 0 ? string.Join(", ", all) : "no host name";
    }
}
