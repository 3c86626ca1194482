using System.Security.Cryptography;
using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>
/// A certificate that is reloaded at runtime by polling its files. Unusable files are reported, and the current certificate stays in use.
/// </summary>
internal sealed class CertificateSource
{
    private readonly CertificateNames names;
    private readonly Func<TlsCredentials, string?> flawOf;
    private readonly Lock looking = new();
    private volatile TlsCredentials current;
    private volatile string? problem;
    private string used; // hash of the files from which the current credentials were loaded
    private string seen; // hash of the files at the last poll

    /// <param name="names">The files.</param>
    /// <param name="flawOf">Validates replacement credentials. Returns an error message, or null to accept them.</param>
    /// <exception cref="CertificateException">The files cannot be used.</exception>
    public CertificateSource(CertificateNames names, Func<TlsCredentials, string?> flawOf)
    {
        this.names = names;
        this.flawOf = flawOf;
        IReadOnlyList<StoredFile?> files = names.Read();
        used = seen = MarkOf(files);
        current = CertificateNames.Join(files);
    }

    /// <summary>The section of the options that names the files.</summary>
    public string Section => names.Section;

    public TlsCredentials Current => current;

    /// <summary>Why the files' current content is not in use; null if it is.</summary>
    public string? Problem => problem;

    /// <summary>Checks the key file's current permissions; see <see cref="CertificateNames.FindOpenKey"/>.</summary>
    public string? FindOpenKey() => names.FindOpenKey();

    /// <summary>
    /// Reloads the credentials if the files have changed and are usable. Existing connections stay open. The key, certificate and CA files
    /// are rarely replaced atomically, so a change applies only after two consecutive polls agree.
    /// </summary>
    public void Look(ILogger log)
    {
        lock (looking)
        {
            IReadOnlyList<StoredFile?> files = [];
            string? flaw = null;
            string now;
            try
            {
                files = names.Read();
                now = MarkOf(files);
            }
            catch (CertificateException failure)
            {
                now = flaw = failure.Message;
            }

            bool isSettled = now == seen;
            seen = now;
            if (isSettled && (problem is not null || now != used))
            {
                Say(flaw ?? Take(files, now), log);
            }
        }
    }

    /// <summary>Activates new credentials. Returns an error message, or null on success.</summary>
    private string? Take(IReadOnlyList<StoredFile?> files, string mark)
    {
        try
        {
            TlsCredentials credentials = CertificateNames.Join(files);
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

    private void Say(string? flaw, ILogger log)
    {
        if (flaw is null)
        {
            Log.CertificateTaken(log, names.Certificate, Section, current.Expires);
        }
        else if (flaw != problem)
        {
            Log.CertificateRefused(log, Section, flaw, current.Expires);
        }

        problem = flaw;
    }

    private static string MarkOf(IEnumerable<StoredFile?> files) => string.Join('\n', files.Select(static file => file is null ? "none" : Convert.ToHexString(SHA256.HashData(file.Content))));
}
