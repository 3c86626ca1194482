using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>Which files a certificate is read from.</summary>
/// <param name="Section">Of the options that name them.</param>
/// <param name="Certificate">PEM with its chain, or PFX.</param>
/// <param name="Key">Null when it is beside the certificate.</param>
/// <param name="Password">Null when neither needs one.</param>
/// <param name="Authorities">Null when nobody is asked for a certificate.</param>
internal sealed record CertificateNames(string Section, string Certificate, string? Key, string? Password, string? Authorities)
{
    /// <exception cref="CertificateException">One cannot be read.</exception>
    public IReadOnlyList<StoredFile?> Read() => [.. new[] { Certificate, Key, Password, Authorities }.Select(static path => path is null ? null : StoredFile.Read(path))];

    /// <summary>The file with the private key when every user of this machine can read it and no password protects it; else null.</summary>
    public string? FindOpenKey()
    {
        string path = Key ?? Certificate;
        if (OperatingSystem.IsWindows() || Password is not null || !File.Exists(path))
        {
            return null;
        }

        string file = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path; // secrets of Kubernetes are links, whose own mode means nothing
        return (File.GetUnixFileMode(file) & UnixFileMode.OtherRead) == 0 ? null : path;
    }

    /// <summary>Puts together what <see cref="Read"/> found.</summary>
    /// <exception cref="CertificateException">The files are not what they should be, or do not belong together.</exception>
    public static TlsCredentials Join(IReadOnlyList<StoredFile?> files) =>
        new(KeyPair.Read(files[0]!, files[1], files[2]), files[3] is { } trusted ? GoQueue.Certificates.Authorities.Read(trusted) : null);
}
