using System.Data.Common;
using System.Globalization;
using GoQueue.Core.Text;

namespace GoQueue.Client;

// Parses the client settings of connection strings and configuration sections. Errors never quote a credential.
internal static class ConnectionSettings
{
    private static readonly Dictionary<string, Func<GoQueueClientOptions, string, GoQueueClientOptions>> Setters = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        ["Address"] = (options, value) => options with { Address = value },
        ["ApiKey"] = (options, value) => options with { Credential = Credential(() => GoQueueCredential.Of(value)) },
        ["ApiKeyFile"] = (options, value) =>
            options with
            {
                Credential = Credential(() => GoQueueCredential.FromFile(ExistingFile(value))),
            },
        ["ClientId"] = (options, value) => options with { ClientId = value },
        ["DirectConnection"] = (options, value) => options with { DirectConnection = Boolean(value) },
        ["Http"] = (options, _) => options, // the REST address, which only the Python client uses
        ["ConnectTimeout"] = (options, value) => options with { ConnectTimeout = Duration(value) },
        ["RequestTimeout"] = (options, value) => options with { RequestTimeout = Duration(value) },
        ["RetryBackoff"] = (options, value) => options with { RetryBackoff = Duration(value) },
        ["RetryBackoffMax"] = (options, value) => options with { RetryBackoffMax = Duration(value) },
        ["TlsCa"] = (options, value) => options with { TlsFiles = TlsOf(options) with { Authority = ExistingFile(value) } },
        ["TlsCertificate"] = (options, value) => options with { TlsFiles = TlsOf(options) with { Certificate = ExistingFile(value) } },
        ["TlsKey"] = (options, value) => options with { TlsFiles = TlsOf(options) with { Key = ExistingFile(value) } },
        ["TlsPasswordFile"] = (options, value) => options with { TlsFiles = TlsOf(options) with { Password = ExistingFile(value) } },
    };

    public static IEnumerable<string> Keys => Setters.Keys;

    // Applies an address, or key=value pairs separated by semicolons.
    // Throws FormatException if the syntax, a key or a value is invalid.
    public static GoQueueClientOptions Apply(GoQueueClientOptions options, string connectionString)
    {
        DbConnectionStringBuilder pairs = [];
        try
        {
            bool startsWithAddress = !connectionString.Split(';')[0].Contains('=');
            pairs.ConnectionString = startsWithAddress ? "Address=" + connectionString : connectionString;
        }
        catch (ArgumentException invalid)
        {
            throw new FormatException("expected host:port, or key=value pairs separated by semicolons", invalid);
        }

        foreach (string written in pairs.Keys)
        {
            bool isWord = written.Length <= 30 && written.All(static c => char.IsAsciiLetter(c) || c is ' ' or '-' or '_');
            string key = Keys.FirstOrDefault(known => known.Equals(written.Replace(" ", ""), StringComparison.OrdinalIgnoreCase))
                ?? throw new FormatException($"unknown key '{(isWord ? written : "***")}'; the keys are {string.Join(", ", Keys)}");
            try
            {
                options = Apply(options, key, (string)pairs[written]);
            }
            catch (FormatException invalid)
            {
                throw new FormatException($"{key}: {invalid.Message}", invalid);
            }
        }

        return options;
    }

    // Applies one of the Keys.
    public static GoQueueClientOptions Apply(GoQueueClientOptions options, string key, string value) =>
        key == "Address" && value.AsSpan().ContainsAny('=', '@')
            ? throw new FormatException("expected host:port; other settings need their own keys")
            : Setters[key](options, value);

    public static bool Boolean(string value) =>
        bool.TryParse(value, out bool result)
            ? result
            : throw new FormatException($"'{Secrets.RedactAddress(value)}' is not true or false");

    // Rejects 30 and 00:30, which .NET would read as 30 days and 30 minutes.
    public static TimeSpan Duration(string value, int maxDays = 1)
    {
        TimeSpan duration = default;
        bool isValid =
            value.AsSpan().Count(':') == 2
                ? TimeSpan.TryParse(value, CultureInfo.InvariantCulture, out duration)
                : value.Any(char.IsLetter) && DurationParser.TryParse(value, out duration);
        return isValid && duration >= TimeSpan.Zero && duration <= TimeSpan.FromDays(maxDays)
            ? duration
            : throw new FormatException(
                $"'{Secrets.RedactAddress(value)}' is not a duration of at most {maxDays}d, such as 30s or 00:00:30"
            );
    }

    private static TlsFiles TlsOf(GoQueueClientOptions options) => options.TlsFiles ?? new TlsFiles();

    private static string ExistingFile(string path) => File.Exists(path) ? path : throw new FormatException("the file does not exist");

    private static GoQueueCredential Credential(Func<GoQueueCredential> create)
    {
        try
        {
            GoQueueCredential credential = create();
            credential.Check();
            return credential;
        }
        catch (ArgumentException invalid)
        {
            throw new FormatException("expected an API key or token: a single word of ASCII characters", invalid);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new FormatException("the file cannot be read", failure);
        }
    }
}
