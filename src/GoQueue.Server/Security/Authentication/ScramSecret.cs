using System.Security.Cryptography;
using System.Text;
using GoQueue.Metadata.Access;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// Derives the SCRAM (RFC 5802) verifiers of an API key. The salt is derived from the user name, so one exchange works for all of a user's
/// keys and rotation keeps the name. A secret of 256 random bits needs no unpredictable salt (ADR 0053).
/// </summary>
internal static class ScramSecret
{
    /// <summary>The minimum that clients accept. More would only slow down legitimate clients.</summary>
    public const int Iterations = 4096;

    private const int SaltBytes = 16;

    public static byte[] SaltOf(string user) => SHA256.HashData(Encoding.UTF8.GetBytes("goqueue scram " + user))[..SaltBytes];

    /// <summary>Computes the value of <see cref="AccessKey.Scram"/>.</summary>
    /// <param name="password">The full plaintext API key.</param>
    public static byte[] Derive(string user, string password) =>
        [.. Derive(HashAlgorithmName.SHA256, user, password), .. Derive(HashAlgorithmName.SHA512, user, password)];

    /// <summary>Returns the keys for one hash algorithm. StoredKey verifies the client, and ServerKey authenticates the server.</summary>
    public static (ReadOnlyMemory<byte> StoredKey, ReadOnlyMemory<byte> ServerKey) Of(AccessKey key, HashAlgorithmName hash)
    {
        if (key.Password is { } password)
        {
            return (password.StoredKey, password.ServerKey);
        }

        (int at, int length) =
            hash == HashAlgorithmName.SHA256 ? (0, SHA256.HashSizeInBytes) : (2 * SHA256.HashSizeInBytes, SHA512.HashSizeInBytes);
        return (key.Scram.AsMemory(at, length), key.Scram.AsMemory(at + length, length));
    }

    private static byte[] Derive(HashAlgorithmName hash, string user, string password)
    {
        int length = hash == HashAlgorithmName.SHA256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(password, SaltOf(user), Iterations, hash, length);
        byte[] clientKey = CryptographicOperations.HmacData(hash, salted, "Client Key"u8.ToArray());
        return
        [
            .. CryptographicOperations.HashData(hash, clientKey),
            .. CryptographicOperations.HmacData(hash, salted, "Server Key"u8.ToArray()),
        ];
    }
}
