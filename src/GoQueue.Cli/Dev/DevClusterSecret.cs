using System.Security.Cryptography;
using GoQueue.Platform;

namespace GoQueue.Cli.Dev;

/// <summary>Creates the secrets that the servers of <c>goqueue dev</c> need with authentication, unless the user configures them.</summary>
internal static class DevClusterSecret
{
    private const string FileName = "cluster.secret";

    /// <summary>Returns the server arguments that name the cluster secret, and creates its file in the data folder if that is missing.</summary>
    /// <param name="given">The arguments that every server receives.</param>
    public static string[] Prepare(string folder, IReadOnlyList<string> given, Func<string, string?> variable)
    {
        bool hasCredential =
            (variable("GOQUEUE_PEER_AUTH_SECRET_FILE") ?? variable("GOQUEUE_PEER_TLS_CERTIFICATE")) is not null
            || given.Any(static argument =>
                argument.Contains("peer-auth.", StringComparison.Ordinal) || argument.Contains("peer-tls.", StringComparison.Ordinal)
            );
        return Authenticates(given, variable) && !hasCredential
            ? ["--set", $"peer-auth.secret-file={Create(Path.Combine(folder, FileName))}"]
            : [];
    }

    /// <summary>The file lies next to the data folder, because a new node requires an empty folder.</summary>
    public static string SqsFileOf(string folder) => $"{folder.TrimEnd(Path.DirectorySeparatorChar)}-sqs.secret";

    /// <summary>Like <see cref="Prepare"/>, for the secret of the SQS listener.</summary>
    public static string[] PrepareSqs(string folder, IReadOnlyList<string> given, Func<string, string?> variable)
    {
        bool isNamed =
            variable("GOQUEUE_SQS_SECRET_FILE") is not null
            || given.Any(static argument => argument.Contains("sqs.secret-file", StringComparison.Ordinal));
        bool hasFile =
            variable("GOQUEUE_CONFIG") is not null
            || given.Any(static argument => argument.StartsWith("--config", StringComparison.Ordinal));
        return (hasFile || Authenticates(given, variable)) && !isNamed ? ["--set", $"sqs.secret-file={Create(SqsFileOf(folder))}"] : [];
    }

    private static bool Authenticates(IReadOnlyList<string> given, Func<string, string?> variable) =>
        given.Any(static argument => argument.EndsWith("auth.enabled=true", StringComparison.OrdinalIgnoreCase))
        || (bool.TryParse(variable("GOQUEUE_AUTH_ENABLED"), out bool isOn) && isOn);

    private static string Create(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (!File.Exists(path))
        {
            FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            options.SetCreateMode(FilePermissions.OwnerOnly);
            using StreamWriter file = new(path, options);
            file.WriteLine(RandomNumberGenerator.GetHexString(64));
        }

        return path;
    }
}
