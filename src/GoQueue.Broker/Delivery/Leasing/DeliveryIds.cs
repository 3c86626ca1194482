using System.Buffers.Binary;
using System.Security.Cryptography;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Generates unique, unguessable delivery ids, at the cost of one hash per poll.</summary>
/// <param name="secret">A random value that is never disclosed.</param>
internal sealed class DeliveryIds(Guid secret)
{
    private const long MemberMask = 0xFF_FFFF;

    private long count;

    /// <summary>Returns whether an id of <see cref="NextFor"/> belongs to a member.</summary>
    public static bool IsOf(long delivery, int member) => ((delivery ^ member) & MemberMask) == 0;

    /// <summary>Returns an id that ends with the number of a shared member, so that its offset commit can find its leases.</summary>
    public long NextFor(int member) => (Next() & ~MemberMask) | (member & MemberMask);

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
