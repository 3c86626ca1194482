using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace GoQueue.Sqs.Wire;

/// <summary>The hashes of SQS requests. Each thread reuses its contexts, because creating one costs more than hashing a small message.</summary>
internal static class Digests
{
    [ThreadStatic]
    private static IncrementalHash? md5;

    [ThreadStatic]
    private static IncrementalHash? sha256;

    [SuppressMessage("Security", "CA5351", Justification = "The SQS API defines its checksums as MD5.")]
    public static string Md5(ReadOnlySpan<byte> bytes) => ToHex(md5 ??= IncrementalHash.CreateHash(HashAlgorithmName.MD5), bytes);

    public static string Sha256(ReadOnlySpan<byte> bytes) => ToHex(sha256 ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256), bytes);

    private static string ToHex(IncrementalHash hash, ReadOnlySpan<byte> bytes)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hash.AppendData(bytes);
        return Convert.ToHexStringLower(digest[..hash.GetHashAndReset(digest)]);
    }

    /// <summary>Returns a UUID that depends only on a text.</summary>
    public static Guid Uuid(string text)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(text), hash);
        hash[6] = (byte)((hash[6] & 0x0F) | 0x40); // validators expect the version and the variant of a random UUID
        hash[8] = (byte)((hash[8] & 0x3F) | 0x80);
        return new Guid(hash[..16], bigEndian: true);
    }
}
