using System.Buffers.Binary;
using System.Security.Cryptography;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Generates unique, unguessable delivery ids, at the cost of one hash per poll.</summary>
/// <param name="secret">A random value that is never disclosed.</param>
internal sealed class DeliveryIds(Guid secret)
{
    private long count;

    public long Next()
    {
        Span<byte> input = stackalloc byte[24];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        secret.TryWriteBytes(input);
        BinaryPrimitives.WriteInt64BigEndian(input[16..], Interlocked.Increment(ref count));
        SHA256.HashData(input, hash);
        return BinaryPrimitives.ReadInt64BigEndian(hash);
    }
}
