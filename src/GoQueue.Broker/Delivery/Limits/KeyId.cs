using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>
/// Identifies a message key by 63 bits, so that distinct keys do not share a limit or an order. The low 32 bits are the hash that selects
/// the partition, which is all that a durable lease stores below format level 3.
/// </summary>
internal static class KeyId
{
    public static long Of(ReadOnlySpan<byte> key) => (long)(Math.Max(1, Murmur3.Hash128(key).Low >> 33) << 32) | Murmur3.Hash(key);

    public static uint ShortOf(long id) => unchecked((uint)id);
}
