using System.Security.Cryptography;
using GoQueue.Certificates;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>
/// A certificate that is replaced while the node runs: its files are looked at now and then. What cannot be used changes nothing, and is told.
/// </summary>
internal sealed class CertificateSource
{
    private readonly CertificateNames names;
    private readonly Func<TlsCredentials, string?> flawOf;
    private readonly Lock looking = new();
    private volatile TlsCredentials current;
    private volatile string? problem;
    private string used; // what the files held when the current credentials were made
    private string seen; // what they held at the last look

    /// <param name="names">The files.</param>
    /// <param name="flawOf">Why new credentials must not take the place of those in use; null when they may.</param>
    /// <exception cref="CertificateException">They cannot be used.</exception>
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

    /// <summary>Why what the files hold now is not in use; null when it is.</summary>
    public string? Problem => problem;

    /// <summary>See <see cref="CertificateNames.FindOpenKey"/>; as it is now.</summary>
    public string? FindOpenKey() => names.FindOpenKey();

    /// <summary>
    /// Takes up what the files hold when that has changed and can be used; else the node goes on with what it has. Connections that are there stay. Key, certificate and
    /// authorities are rarely replaced at one instant, so a change counts once two looks in a row have found the same.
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

    /// <summary>Null when they are in use now, else what is wrong with them.</summary>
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
