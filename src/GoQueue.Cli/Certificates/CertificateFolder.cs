using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;
using GoQueue.Cli.Failures;
using GoQueue.Platform;

namespace GoQueue.Cli.Certificates;

/// <summary>
/// A folder with two local CAs and their certificates. One CA covers client connections. A separate CA covers peer connections, because any
/// certificate that it issues is trusted as a node.
/// </summary>
/// <param name="path">The folder, which is created if necessary.</param>
/// <param name="mayOverwrite">
/// Whether to replace existing certificates. CAs are never replaced, because that would invalidate all their certificates.
/// </param>
internal sealed class CertificateFolder(string path, bool mayOverwrite, TimeProvider time)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode WorldReadable = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private static readonly TimeSpan AuthorityValidity = TimeSpan.FromDays(3650);

    public string Path { get; } = System.IO.Path.GetFullPath(path);

    public string ClientAuthority => File("ca.pem");

    public string NodeAuthority => File("nodes-ca.pem");

    public string File(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Checks for existing files before anything is written, so that a certificate set is never partly replaced.</summary>
    /// <exception cref="CommandFailure">A certificate already exists.</exception>
    public void CheckIsFree(IEnumerable<string> names)
    {
        string[] taken = mayOverwrite
            ? []
            : [.. names.SelectMany(static name => new[] { $"{name}.pem", $"{name}.key" }).Where(name => System.IO.File.Exists(File(name)))];
        if (taken.Length > 0)
        {
            throw CommandFailure.Refused(
                $"{string.Join(", ", taken)} in {Path} would be overwritten",
                "specify another directory with --out, or replace the files with --overwrite (the CAs are kept)"
            );
        }
    }

    /// <summary>Issues a certificate as NAME.pem and NAME.key (readable only by the owner). Creates the CA if necessary.</summary>
    /// <param name="isNode">Whether the certificate is for peer connections.</param>
    /// <param name="name">The base file name and the common name.</param>
    /// <param name="hosts">The server's host names and addresses.</param>
    /// <param name="uses">The allowed uses of the certificate.</param>
    /// <param name="validity">The validity period, starting now.</param>
    public void Issue(
        bool isNode,
        string name,
        IReadOnlyCollection<string> hosts,
        IReadOnlyCollection<CertificateUse> uses,
        TimeSpan validity
    )
    {
        using X509Certificate2 authority = Authority(isNode);
        using X509Certificate2 issued = CertificateMaker.Issue(authority, name, hosts, uses, time.GetUtcNow(), validity);
        Write(name, issued);
    }

    private X509Certificate2 Authority(bool isNode)
    {
        string name = isNode ? "nodes-ca" : "ca";
        if (System.IO.File.Exists(File($"{name}.pem")))
        {
            try
            {
                X509Certificate2 present = KeyPair
                    .Read(StoredFile.Read(File($"{name}.pem")), StoredFile.Read(File($"{name}.key")))
                    .Certificate;
                return new DateTimeOffset(present.NotAfter) > time.GetUtcNow()
                    ? present
                    : throw CommandFailure.Refused(
                        $"the CA certificate {File($"{name}.pem")} has expired",
                        "create new certificates in another directory with --out, and distribute the new ca.pem to all clients"
                    );
            }
            catch (CertificateException unusable)
            {
                throw CommandFailure.Refused(unusable.Message, "restore the file, or specify another directory with --out", unusable);
            }
        }

        X509Certificate2 fresh = CertificateMaker.CreateAuthority(
            isNode ? "GoQueue nodes" : "GoQueue",
            time.GetUtcNow(),
            AuthorityValidity
        );
        Write(name, fresh);
        return fresh;
    }

    private void Write(string name, X509Certificate2 certificate)
    {
        try
        {
            Directory.CreateDirectory(Path);
            Write(File($"{name}.key"), certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem(), OwnerOnly);
            Write(File($"{name}.pem"), certificate.ExportCertificatePem(), WorldReadable);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandFailure.Refused(
                $"cannot write to {Path}: {e.Message}",
                "make the directory writable, or specify another one with --out",
                e
            );
        }
    }

    /// <summary>Writes a file atomically, with its permissions set from the moment of creation.</summary>
    private static void Write(string file, string text, UnixFileMode mode)
    {
        string temporary = $"{file}.{Environment.ProcessId}.tmp";
        FileStreamOptions options = new() { Mode = FileMode.Create, Access = FileAccess.Write };
        options.SetCreateMode(mode);
        using (StreamWriter writer = new(temporary, options))
        {
            writer.Write(text + "\n");
        }

        System.IO.File.Move(temporary, file, overwrite: true);
    }
}
