using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>The file paths of a certificate.</summary>
/// <param name="Section">The configuration section that names the files.</param>
/// <param name="Certificate">PEM with its chain, or PFX.</param>
/// <param name="Key">The private key file; null if the key is in the certificate file.</param>
/// <param name="Password">The password file; null if none is needed.</param>
/// <param name="Authorities">The CA file; null if no certificate is requested from the other side.</param>
internal sealed record CertificatePaths(string Section, string Certificate, string? Key, string? Password, string? Authorities)
{
    /// <exception cref="CertificateException">A file cannot be read.</exception>
    public IReadOnlyList<StoredFile?> Read() =>
        [.. new[] { Certificate, Key, Password, Authorities }.Select(static path => path is null ? null : StoredFile.Read(path))];

    /// <summary>Returns the private key's path if it is world-readable and has no password; otherwise null.</summary>
    public string? FindWorldReadableKey() => Password is null && FileModes.IsWorldReadable(Key ?? Certificate) ? Key ?? Certificate : null;

    /// <summary>Builds credentials from the files that <see cref="Read"/> returned.</summary>
    /// <exception cref="CertificateException">The files are invalid or do not match each other.</exception>
    public static TlsCredentials Join(IReadOnlyList<StoredFile?> files) =>
        new(KeyPair.Read(files[0]!, files[1], files[2]), files[3] is { } trusted ? GoQueue.Certificates.Authorities.Read(trusted) : null);
}
