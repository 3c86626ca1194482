using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;

namespace GoQueue.Testing;

/// <summary>An authority of the test's own, and files with what it certifies.</summary>
public sealed class TestAuthority : IDisposable
{
    private readonly string folder;

    public TestAuthority(string folder, string name = "ca")
    {
        this.folder = folder;
        Certificate = CertificateMaker.CreateAuthority(name, DateTimeOffset.UtcNow - TimeSpan.FromDays(30), TimeSpan.FromDays(90));
        File = Path.Combine(folder, $"{name}.pem");
        System.IO.File.WriteAllText(File, Certificate.ExportCertificatePem());
    }

    public X509Certificate2 Certificate { get; }

    /// <summary>Whom to trust, as PEM.</summary>
    public string File { get; }

    /// <summary>A certificate for localhost and 127.0.0.1 that servers and clients may show.</summary>
    /// <param name="name">Common name and name of the files.</param>
    /// <param name="age">How long ago it was made.</param>
    /// <param name="validity">From then on.</param>
    /// <param name="uses">Both when there are none.</param>
    public (string Certificate, string Key) Write(
        string name,
        TimeSpan age = default,
        TimeSpan? validity = null,
        params CertificateUse[] uses
    )
    {
        using X509Certificate2 issued = CertificateMaker.Issue(
            Certificate,
            name,
            ["localhost", "127.0.0.1"],
            uses.Length > 0 ? uses : [CertificateUse.Server, CertificateUse.Client],
            DateTimeOffset.UtcNow - age,
            validity ?? TimeSpan.FromDays(30)
        );
        (string Certificate, string Key) files = (Path.Combine(folder, $"{name}.pem"), Path.Combine(folder, $"{name}.key"));
        System.IO.File.WriteAllText(files.Certificate, issued.ExportCertificatePem());
        System.IO.File.WriteAllText(files.Key, issued.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        return files;
    }

    public void Dispose() => Certificate.Dispose();
}
