using System.Security.Cryptography;

namespace GoQueue.Sqs.Wire;

/// <summary>A key for HMAC-SHA256 that keeps one context for reuse. Thread-safe.</summary>
public sealed class HmacKey(byte[] key)
{
    private IncrementalHash? idle;

    /// <summary>Returns the HMAC of the concatenated parts.</summary>
    public byte[] Compute(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default)
    {
        IncrementalHash hmac = Interlocked.Exchange(ref idle, null) ?? IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key);
        hmac.AppendData(first);
        hmac.AppendData(second);
        byte[] result = hmac.GetHashAndReset();
        Interlocked.Exchange(ref idle, hmac)?.Dispose();
        return result;
    }
}
