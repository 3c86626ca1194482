using System.Security.Cryptography;
using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>
/// A certificate that is reloaded at runtime by polling its files. Unusable files are reported, and the current certificate stays in use.
/// </summary>
internal sealed class CertificateSource
{
    private readonly CertificatePaths paths;
    private readonly Func<TlsCredentials, string?> flawOf;
    private readonly Lock looking = new();
    private volatile TlsCredentials current;
    private volatile string? problem;
    private string used; // hash of the files from which the current credentials were loaded
    private string seen; // hash of the files at the last poll

    /// <param name="paths">The files.</param>
    /// <param name="flawOf">Validates replacement credentials. Returns an error message, or null to accept them.</param>
    /// <exception cref="CertificateException">The files cannot be used.</exception>
    public CertificateSource(CertificatePaths paths, Func<TlsCredentials, string?> flawOf)
    {
        this.paths = paths;
        this.flawOf = flawOf;
        IReadOnlyList<StoredFile?> files = paths.Read();
        used = seen = HashOf(files);
        current = CertificatePaths.Join(files);
    }

    /// <summary>The section of the options that names the files.</summary>
    public string Section => paths.Section;

    public TlsCredentials Current => current;

    /// <summary>Why the files' current content is not in use; null if it is.</summary>
    public string? Problem => problem;

    /// <summary>Checks the key file's current permissions; see <see cref="CertificatePaths.FindWorldReadableKey"/>.</summary>
    public string? FindWorldReadableKey() => paths.FindWorldReadableKey();

    /// <summary>
    /// Reloads the credentials if the files have changed and are usable. Existing connections stay open. The key, certificate and CA files
    /// are rarely replaced atomically, so a change applies only after two consecutive polls agree.
    /// </summary>
    public void Reload(ILogger log)
    {
        lock (looking)
        {
            IReadOnlyList<StoredFile?> files = [];
            string? flaw = null;
            string now;
            try
            {
                files = paths.Read();
                now = HashOf(files);
            }
            catch (CertificateException failure)
            {
                now = flaw = failure.Message;
            }

            bool isSettled = now == seen;
            seen = now;
            if (isSettled && (problem is not null || now != used))
            {
                Report(flaw ?? Activate(files, now), log);
            }
        }
    }

    /// <summary>Activates new credentials. Returns an error message, or null on success.</summary>
    private string? Activate(IReadOnlyList<StoredFile?> files, string mark)
    {
        try
        {
            TlsCredentials credentials = CertificatePaths.Join(files);
            if (flawOf(credentials) is { } flaw)
            {
                return flaw;
            }

            current = credentials;
            used = mark;
            return null;
        }
        catch (Exception failure) when (failure is CertificateException or CryptographicException)
        {
            return failure.Message;
        }
    }

    private void Report(string? flaw, ILogger log)
    {
        if (flaw is null)
        {
            Log.CertificateTaken(log, paths.Certificate, Section, current.Expires);
        }
        else if (flaw != problem)
        {
            Log.CertificateRefused(log, Section, flaw, current.Expires);
        }

        problem = flaw;
    }

    private static string HashOf(IEnumerable<StoredFile?> files) =>
        string.Join('\n', files.Select(static file => file is null ? "none" : Convert.ToHexString(SHA256.HashData(file.Content))));
}
