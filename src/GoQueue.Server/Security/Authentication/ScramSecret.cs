using System.Security.Cryptography;
using System.Text;
using GoQueue.Metadata.Access;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// What is kept of an API key so that SCRAM (RFC 5802) can check it. The salt follows from the user, so that one exchange fits all keys of a user and a key can be rotated without a change of the user's name; a secret of 256
/// random bits needs none that is unknown (ADR 0053).
/// </summary>
internal static class ScramSecret
{
    /// <summary>The least that clients take; more would only keep honest ones waiting.</summary>
    public const int Iterations = 4096;

    private const int SaltBytes = 16;

    public static byte[] SaltOf(string user) => SHA256.HashData(Encoding.UTF8.GetBytes("goqueue scram " + user))[..SaltBytes];

    /// <summary>As <see cref="AccessKey.Scram"/>.</summary>
    /// <param name="password">The whole key, as its owner has it.</param>
    public static byte[] Derive(string user, string password) => [.. Derive(HashAlgorithmName.SHA256, user, password), .. Derive(HashAlgorithmName.SHA512, user, password)];

    /// <summary>The part of a key that is for this hash: what proves the client, and what proves the cluster to it.</summary>
    public static (ReadOnlyMemory<byte> StoredKey, ReadOnlyMemory<byte> ServerKey) Of(AccessKey key, HashAlgorithmName hash)
    {
        (int at, int length) = hash == HashAlgorithmName.SHA256 ? (0, SHA256.HashSizeInBytes) : (2 * SHA256.HashSizeInBytes, SHA512.HashSizeInBytes);
        return (key.Scram.AsMemory(at, length), key.Scram.AsMemory(at + length, length));
    }

    private static byte[] Derive(HashAlgorithmName hash, string user, string password)
    {
        int length = hash == HashAlgorithmName.SHA256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(password, SaltOf(user), Iterations, hash, length);
        byte[] clientKey = CryptographicOperations.HmacData(hash, salted, "Client Key"u8.ToArray());
        return [.. CryptographicOperations.HashData(hash, clientKey), .. CryptographicOperations.HmacData(hash, salted, "Server Key"u8.ToArray())];
    }
}
