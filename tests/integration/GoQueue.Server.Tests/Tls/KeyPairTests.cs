using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using GoQueue.Certificates;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Tls;

/// <summary>Certificates as people have them in files, and what they are told when something is wrong with them.</summary>
public sealed class KeyPairTests : IDisposable
{
    private readonly TempFolder folder = new();
    private readonly TestAuthority authority;
    private readonly string certificate;
    private readonly string key;

    public KeyPairTests()
    {
        authority = new TestAuthority(folder.Path);
        (certificate, key) = authority.Write("server");
    }

    public void Dispose()
    {
        authority.Dispose();
        folder.Dispose();
    }

    [Fact]
    public void Files_as_editors_save_them_are_read()
    {
        string pem = File.ReadAllText(certificate).ReplaceLineEndings("\r\n");
        string[] saved =
        [
            Save("utf8.pem", [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes("\r\n\r\n" + pem)]),
            Save("utf16.pem", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(pem)]),
            Save("chain-first.pem", Encoding.UTF8.GetBytes(File.ReadAllText(authority.File) + pem)), // the authority before the certificate
        ];
        Assert.All(saved, file => Assert.Equal("CN=server", KeyPair.Read(StoredFile.Read(file), StoredFile.Read(key)).Certificate.Subject));
        string both = Save("both.pem", Encoding.UTF8.GetBytes(File.ReadAllText(key) + pem));
        Assert.True(KeyPair.Read(StoredFile.Read(both)).Certificate.HasPrivateKey);
    }

    [Fact]
    public void Encrypted_keys_and_pfx_files_open_with_the_password_of_a_file()
    {
        using ECDsa own = ECDsa.Create();
        own.ImportFromPem(File.ReadAllText(key));
        PbeParameters how = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000);
        StoredFile shown = StoredFile.Read(certificate);
        StoredFile encrypted = StoredFile.Read(
            Save("encrypted.key", Encoding.ASCII.GetBytes(own.ExportEncryptedPkcs8PrivateKeyPem("geheim ", how)))
        );
        StoredFile password = StoredFile.Read(Save("password", "geheim \r\n"u8.ToArray()));
        StoredFile wrong = StoredFile.Read(Save("wrong", "x"u8.ToArray()));
        Assert.True(KeyPair.Read(shown, encrypted, password).Certificate.HasPrivateKey);
        Assert.Contains("is encrypted: specify a password file", Refusal(() => KeyPair.Read(shown, encrypted)), StringComparison.Ordinal);
        Assert.Contains("wrong does not decrypt the key", Refusal(() => KeyPair.Read(shown, encrypted, wrong)), StringComparison.Ordinal);

        using X509Certificate2 whole = X509Certificate2.CreateFromPemFile(certificate, key);
        StoredFile pfx = StoredFile.Read(Save("server.pfx", whole.Export(X509ContentType.Pfx, "geheim ")));
        Assert.Equal("CN=server", KeyPair.Read(pfx, null, password).Certificate.Subject);
        Assert.Contains("requires a password", Refusal(() => KeyPair.Read(pfx)), StringComparison.Ordinal);
        Assert.Contains("wrong does not decrypt", Refusal(() => KeyPair.Read(pfx, null, wrong)), StringComparison.Ordinal);
        StoredFile keyless = StoredFile.Read(
            Save("keyless.pfx", X509CertificateLoader.LoadCertificate(whole.RawData).Export(X509ContentType.Pfx))
        );
        Assert.Contains("contains no private key", Refusal(() => KeyPair.Read(keyless)), StringComparison.Ordinal);
    }

    [Fact]
    public void Wrong_files_are_named_with_the_cause_and_what_to_do()
    {
        (_, string other) = authority.Write("other");
        StoredFile shown = StoredFile.Read(certificate);
        Assert.Contains(
            "does not match the certificate",
            Refusal(() => KeyPair.Read(shown, StoredFile.Read(other))),
            StringComparison.Ordinal
        );
        Assert.Contains("contains no private key", Refusal(() => KeyPair.Read(shown)), StringComparison.Ordinal);
        Assert.Contains("contains no certificate", Refusal(() => KeyPair.Read(StoredFile.Read(key), shown)), StringComparison.Ordinal);
        Assert.Contains(
            "is corrupt",
            Refusal(() => KeyPair.Read(shown, StoredFile.Read(Save("cut.key", File.ReadAllBytes(key)[..80])))),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "contains no certificate",
            Refusal(() => KeyPair.Read(StoredFile.Read(Save("empty.pem", [])))),
            StringComparison.Ordinal
        );
        Assert.Contains("is a directory", Refusal(() => StoredFile.Read(folder.Path)), StringComparison.Ordinal);
        Assert.Contains("does not exist", Refusal(() => StoredFile.Read(Path.Combine(folder.Path, "none"))), StringComparison.Ordinal);
        Assert.Contains(
            "legacy encryption format",
            Refusal(() =>
                KeyPair.Read(
                    shown,
                    StoredFile.Read(Save("old.key", "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n"u8.ToArray()))
                )
            ),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_authority_says_why_it_refuses()
    {
        Authorities trusted = Authorities.Read(StoredFile.Read(authority.File));
        Assert.Null(Flaw(trusted, "good", default, CertificateUse.Client));
        Assert.Contains("expired at", Flaw(trusted, "old", TimeSpan.FromDays(3), CertificateUse.Client), StringComparison.Ordinal);
        Assert.Contains("check the clocks", Flaw(trusted, "early", TimeSpan.FromDays(-3), CertificateUse.Client), StringComparison.Ordinal);
        Assert.Contains("not valid for this usage", Flaw(trusted, "server-only", default, CertificateUse.Server), StringComparison.Ordinal);
        using TestAuthority stranger = new(folder.Path, "stranger");
        Assert.Contains(
            "issued by 'CN=ca'",
            Flaw(Authorities.Read(StoredFile.Read(stranger.File)), "foreign", default, CertificateUse.Client),
            StringComparison.Ordinal
        );
    }

    private string? Flaw(Authorities trusted, string name, TimeSpan age, CertificateUse use) =>
        trusted.FlawOf(
            KeyPair.Read(Files(authority.Write(name, age, TimeSpan.FromDays(2), use), out StoredFile own), own).Certificate,
            [],
            CertificateUse.Client
        );

    private static StoredFile Files((string Certificate, string Key) files, out StoredFile key)
    {
        key = StoredFile.Read(files.Key);
        return StoredFile.Read(files.Certificate);
    }

    private static string Refusal(Action read) => Assert.Throws<CertificateException>(read).Message;

    private string Save(string name, byte[] content)
    {
        string path = Path.Combine(folder.Path, name);
        File.WriteAllBytes(path, content);
        return path;
    }
}
