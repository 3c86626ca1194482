using System.Security.Cryptography;
using System.Text;

namespace GoQueue.Server.Configuration.Credentials;

/// <summary>One line of the cluster secret file. The text never leaves this class; callers only get MACs computed with it.</summary>
internal sealed class ClusterSecret(string text)
{
    public const int MacSize = HMACSHA256.HashSizeInBytes;

    private readonly byte[] key = Encoding.UTF8.GetBytes(text);
    private volatile bool isRevoked;

    /// <summary>True once the secret has been removed from the file. Connections that it authenticated are then closed.</summary>
    public bool IsRevoked => isRevoked;

    public void Revoke() => isRevoked = true;

    public byte[] Mac(ReadOnlySpan<byte> message) => HMACSHA256.HashData(key, message);

    public bool IsSameAs(ClusterSecret other) => CryptographicOperations.FixedTimeEquals(key, other.key);
}
