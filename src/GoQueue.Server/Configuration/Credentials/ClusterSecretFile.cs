using System.Text;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>
/// The file named by <c>peer-auth.secret-file</c>: one secret per line. Two nodes authenticate each other if they share any one secret,
/// so a rotation first adds the new line on every node and then removes the old line. No message of this class quotes the file's content.
/// </summary>
internal sealed class ClusterSecretFile
{
    public const int MaxSecrets = 4;

    /// <summary>An eavesdropper can test guesses offline against a recorded handshake, so short secrets are rejected.</summary>
    private const int MinLength = 32;

    private const int MaxCharacters = 4096;
    private const string HowToCreate = "create one with 'openssl rand -base64 32'";

    private readonly string path;
    private volatile ClusterSecret[] current;
    private volatile string? problem;
    private ClusterSecret[] lastRead;

    private ClusterSecretFile(string path, ClusterSecret[] secrets)
    {
        this.path = path;
        current = lastRead = secrets;
    }

    public IReadOnlyList<ClusterSecret> Current => current;

    /// <summary>Why the file's present content is not in use; null if it is.</summary>
    public string? Problem => problem;

    /// <summary>Returns null, and the reason, if the file cannot be used.</summary>
    public static ClusterSecretFile? Load(string path, out string? problem) =>
        Read(path, out problem) is { } secrets ? new ClusterSecretFile(path, secrets) : null;

    /// <summary>
    /// Reads the file again; one caller at a time. A change takes effect when two consecutive reads agree, so that a partly written file
    /// revokes nothing. An unusable file leaves the current secrets in place.
    /// </summary>
    public void Reload(ILogger log)
    {
        if (Read(path, out string? found) is not { } secrets)
        {
            if (found != problem)
            {
                Log.SecretFileUnusable(log, found);
            }

            problem = found;
            return;
        }

        problem = null;
        bool isStable = AreSame(secrets, lastRead);
        lastRead = secrets;
        if (isStable && !AreSame(secrets, current))
        {
            ClusterSecret[] before = current;
            current = [.. secrets.Select(secret => Array.Find(before, secret.IsSameAs) ?? secret)];
            foreach (ClusterSecret removed in before.Except(current))
            {
                removed.Revoke();
            }

            Log.SecretsReloaded(log, secrets.Length, path);
        }
    }

    private static bool AreSame(ClusterSecret[] one, ClusterSecret[] other) =>
        one.Length == other.Length && one.Zip(other).All(static pair => pair.First.IsSameAs(pair.Second));

    private static ClusterSecret[]? Read(string path, out string? problem)
    {
        char[] text = new char[MaxCharacters + 1];
        int length;
        try
        {
            using StreamReader reader = new(path, new UTF8Encoding(false, throwOnInvalidBytes: true)); // also detects byte order marks
            length = reader.ReadBlock(text);
        }
        catch (DecoderFallbackException)
        {
            problem = $"{path} is not a text file; {HowToCreate}";
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The path is left out: an operator may have given the secret itself in place of a path.
            problem = failure switch
            {
                FileNotFoundException or DirectoryNotFoundException => $"the file does not exist; {HowToCreate}",
                UnauthorizedAccessException => "the path is a directory, or the broker's user has no permission to read the file",
                _ => "the file cannot be read",
            };
            return null;
        }

        string[] lines =
        [
            .. new string(text, 0, length)
                .Split(['\r', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Where(static line => line[0] != '#'),
        ];
        problem = true switch
        {
            _ when length > MaxCharacters => $"{path} is longer than {MaxCharacters} characters",
            _ when lines.Length == 0 => $"{path} contains no secret (lines that start with # are comments); {HowToCreate}",
            _ when lines.Length > MaxSecrets => $"{path} contains {lines.Length} secrets, one per line; the limit is {MaxSecrets}",
            _ when lines.Any(static line => line.Length < MinLength) =>
                $"{path} contains a secret shorter than {MinLength} characters; {HowToCreate}",
            _ => null,
        };
        return problem is null ? [.. lines.Select(static line => new ClusterSecret(line))] : null;
    }
}
