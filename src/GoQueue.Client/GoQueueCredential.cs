using System.Text;

namespace GoQueue.Client;

/// <summary>
/// A credential that authenticates a client: an API key, or a token from an issuer that the cluster trusts. The client reads it for each
/// call and each new stream, so a rotated key or renewed token takes effect without a restart. <see cref="ToString"/> never reveals it.
/// </summary>
public sealed class GoQueueCredential
{
    /// <summary>Fits the server's default limit of 32 KiB for all request headers.</summary>
    private const int MaxLength = 30_000;

    private readonly Func<string> get;

    private GoQueueCredential(Func<string> get) => this.get = get;

    /// <summary>Creates a fixed credential.</summary>
    /// <exception cref="ArgumentException">The value is neither an API key nor a token.</exception>
    public static GoQueueCredential Of(string keyOrToken)
    {
        string one = Checked(keyOrToken, nameof(keyOrToken));
        return new GoQueueCredential(() => one);
    }

    /// <summary>
    /// Creates a credential from a callback. The callback is invoked often and from any thread, so it should return a cached value.
    /// </summary>
    public static GoQueueCredential From(Func<string> keyOrToken) => new(() => Checked(keyOrToken(), nameof(keyOrToken)));

    /// <summary>Creates a credential from the first non-empty line of a file. The file is read again when it changes.</summary>
    /// <param name="path">The file path. The file should be readable only by its owner.</param>
    public static GoQueueCredential FromFile(string path)
    {
        (DateTime Written, string Value) known = default;
        Lock gate = new();
        return new GoQueueCredential(() =>
        {
            lock (gate)
            {
                DateTime written = File.GetLastWriteTimeUtc(path);
                if (known.Value is null || written != known.Written)
                {
                    known = (
                        written,
                        Checked(
                            File.ReadLines(path, Encoding.UTF8).FirstOrDefault(static line => line.Trim().Length > 0) ?? string.Empty,
                            path
                        )
                    );
                }

                return known.Value;
            }
        });
    }

    /// <summary>Verifies that a well-formed credential is currently available.</summary>
    /// <exception cref="ArgumentException">The value is neither an API key nor a token.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public void Check() => get();

    /// <summary>Returns a placeholder instead of the credential.</summary>
    public override string ToString() => "(hidden)";

    /// <summary>Returns the value of the Authorization header.</summary>
    internal string ToHeader() => "Bearer " + get();

    private static string Checked(string text, string where)
    {
        string one = text.Trim();
        return one.Length is > 0 and <= MaxLength && one.All(static c => c is > ' ' and <= '~')
            ? one
            : throw new ArgumentException(
                $"{where} does not contain an API key or token: expected a single word of at most {MaxLength} ASCII characters",
                where
            );
    }
}
