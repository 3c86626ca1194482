using System.Security.Cryptography;

namespace GoQueue.Cli.Dev;

/// <summary>
/// Gives the nodes of <c>goqueue dev --nodes</c> a cluster secret if the user enables authentication and configures no peer credential.
/// A new cluster would not start otherwise.
/// </summary>
internal static class DevClusterSecret
{
    private const string FileName = "cluster.secret";

    /// <summary>Returns the server arguments that name the secret, and creates its file in the data folder if that is missing.</summary>
    /// <param name="given">The arguments that every server receives.</param>
    public static string[] Prepare(string folder, IReadOnlyList<string> given, Func<string, string?> variable)
    {
        bool authenticates =
            given.Any(static argument => argument.EndsWith("auth.enabled=true", StringComparison.OrdinalIgnoreCase))
            || (bool.TryParse(variable("GOQUEUE_AUTH_ENABLED"), out bool isOn) && isOn);
        bool hasCredential =
            (variable("GOQUEUE_PEER_AUTH_SECRET_FILE") ?? variable("GOQUEUE_PEER_TLS_CERTIFICATE")) is not null
            || given.Any(static argument =>
                argument.Contains("peer-auth.", StringComparison.Ordinal) || argument.Contains("peer-tls.", StringComparison.Ordinal)
            );
        if (!authenticates || hasCredential)
        {
            return [];
        }

        string path = Path.Combine(Directory.CreateDirectory(folder).FullName, FileName);
        if (!File.Exists(path))
        {
            FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            }

            using StreamWriter file = new(path, options);
            file.WriteLine(RandomNumberGenerator.GetHexString(64));
        }

        return ["--set", $"peer-auth.secret-file={path}"];
    }
}
