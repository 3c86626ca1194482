using System.Security.Cryptography;

namespace GoQueue.Metadata.Groups;

/// <summary>
/// The idempotency key of a join request. A client that lost the response retries with the same key on any node and gets its existing
/// member, instead of creating an orphaned second one.
/// </summary>
public readonly record struct JoinId(Guid Value)
{
    public const int MaxLength = 249;

    /// <param name="chosen">Any text chosen by the client.</param>
    public static JoinId Of(string chosen) =>
        new(new Guid(SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(chosen)).AsSpan(0, 16), bigEndian: true));
}
