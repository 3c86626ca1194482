using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using GoQueue.Cli.Failures;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;
using X509Certificate = Org.BouncyCastle.X509.X509Certificate;

namespace GoQueue.Cli.Import;

/// <summary>
/// Replaces the trust store and the key store of a Java client with PEM settings. The content decides the format: JKS, PKCS12 or PEM.
/// </summary>
internal static partial class JavaKeyStores
{
    private static ReadOnlySpan<byte> JksMagic => [0xFE, 0xED, 0xFE, 0xED];

    public static void Apply(Dictionary<string, string> settings)
    {
        string trusted = Read("ssl.truststore", withKey: false) + Take("ssl.truststore.certificates");
        string own = Read("ssl.keystore", withKey: true) + Take("ssl.keystore.key") + Take("ssl.keystore.certificate.chain");
        Set("ssl.ca.pem", trusted, "CERTIFICATE", "trust store");
        Set("ssl.certificate.pem", own, "CERTIFICATE", "key store");
        Set("ssl.key.pem", own, "PRIVATE KEY", "key store");

        string? Take(string key) => settings.Remove(key, out string? value) && value.Length > 0 ? value : null;

        string? Read(string store, bool withKey)
        {
            Take($"{store}.type");
            string? password = Take($"{store}.password");
            string? keyPassword = withKey ? settings.GetValueOrDefault("ssl.key.password") ?? password ?? string.Empty : null;
            try
            {
                return Take($"{store}.location") is { } path ? ToPem(File.ReadAllBytes(path), password, keyPassword) + "\n" : null;
            }
            catch (Exception wrong) when (wrong is SystemException or GeneralSecurityException or CryptoException)
            {
                throw CommandFailure.Usage(
                    $"cannot read {store}.location: {wrong.Message}",
                    $"use a JKS, PKCS12 or PEM file, and check {store}.password{(withKey ? " and ssl.key.password" : null)}"
                );
            }
        }

        // Java accepts PEM text on one line, but OpenSSL needs the line breaks.
        void Set(string setting, string pem, string label, string store)
        {
            if (pem.Length == 0)
            {
                return;
            }

            string blocks = string.Concat(
                from block in PemBlock().Matches(pem)
                let name = block.Groups["label"].Value
                where name.EndsWith(label, StringComparison.Ordinal)
                let lines = block
                    .Groups["body"]
                    .Value.Where(static one => !char.IsWhiteSpace(one))
                    .Chunk(64)
                    .Select(static one => new string(one))
                select $"-----BEGIN {name}-----\n{string.Join('\n', lines)}\n-----END {name}-----\n"
            );
            settings[setting] =
                blocks.Length > 0
                    ? blocks
                    : throw CommandFailure.Usage($"the {store} contains no {label}", "check the ssl settings in --kafka-config");
        }
    }

    /// <param name="keyPassword">Null returns all certificates. Otherwise, the result is the first private key with its chain.</param>
    private static string ToPem(byte[] content, string? password, string? keyPassword)
    {
        if (content.AsSpan().IndexOf("-----BEGIN"u8) >= 0)
        {
            return Encoding.UTF8.GetString(content);
        }

        using MemoryStream stream = new(content);
        if (content.AsSpan().StartsWith(JksMagic))
        {
            JksStore jks = new();
            jks.Load(stream, password?.ToCharArray());
            return keyPassword is not null && jks.Aliases.FirstOrDefault(jks.IsKeyEntry) is { } entry
                ? ToPem(jks.GetKey(entry, keyPassword.ToCharArray())) + ToPem(jks.GetCertificateChain(entry))
                : ToPem(jks.Aliases.Select(jks.GetCertificate));
        }

        if (keyPassword is null)
        {
            // Pkcs12Store lists only the certificates that have an alias.
            Pkcs12LoaderLimits limits = new() { IgnorePrivateKeys = true, MaxCertificates = null };
            return X509CertificateLoader.LoadPkcs12Collection(content, password, loaderLimits: limits).ExportCertificatePems();
        }

        Pkcs12Store pkcs = new Pkcs12StoreBuilder().Build();
        pkcs.Load(stream, password?.ToCharArray() ?? []);
        return pkcs.Aliases.FirstOrDefault(pkcs.IsKeyEntry) is { } alias
            ? ToPem(pkcs.GetKey(alias).Key) + ToPem(pkcs.GetCertificateChain(alias).Select(static one => one.Certificate))
            : string.Empty;
    }

    private static string ToPem(AsymmetricKeyParameter key) =>
        PemEncoding.WriteString("PRIVATE KEY", PrivateKeyInfoFactory.CreatePrivateKeyInfo(key).GetDerEncoded());

    private static string ToPem(IEnumerable<X509Certificate> certificates) =>
        string.Concat(certificates.Select(static one => PemEncoding.WriteString("CERTIFICATE", one.GetEncoded())));

    [GeneratedRegex(
        @"-----BEGIN (?<label>[A-Z ]+)-----(?<body>[^-]*)-----END \k<label>-----",
        RegexOptions.None,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex PemBlock();
}
