using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace GoQueue.Core;

/// <summary>
/// MurmurHash3 with seed 0. The 32-bit (x86) variant maps a message key into the hash space that partitions divide. It is part of the
/// protocol, so clients in every language must compute the same value. The 128-bit (x64) variant hashes message ids for deduplication.
/// </summary>
public static class Murmur3
{
    private const uint C1 = 0xcc9e2d51;
    private const uint C2 = 0x1b873593;
    private const ulong Wide1 = 0x87c37b91114253d5;
    private const ulong Wide2 = 0x4cf5ad432745937f;

    public static uint Hash(ReadOnlySpan<byte> key)
    {
        uint hash = 0;
        int length = key.Length;
        while (key.Length >= 4)
        {
            hash ^= Mix(BinaryPrimitives.ReadUInt32LittleEndian(key));
            hash = (BitOperations.RotateLeft(hash, 13) * 5) + 0xe6546b64;
            key = key[4..];
        }

        uint tail = 0;
        for (int i = key.Length - 1; i >= 0; i--)
        {
            tail = (tail << 8) | key[i];
        }

        if (key.Length > 0)
        {
            hash ^= Mix(tail);
        }

        hash ^= (uint)length;
        hash ^= hash >> 16;
        hash *= 0x85ebca6b;
        hash ^= hash >> 13;
        hash *= 0xc2b2ae35;
        return hash ^ (hash >> 16);
    }

    private static uint Mix(uint word) => BitOperations.RotateLeft(word * C1, 15) * C2;

    /// <summary>Returns the low and high halves of the 128-bit hash.</summary>
    public static (ulong Low, ulong High) Hash128(ReadOnlySpan<byte> bytes)
    {
        ulong low = 0;
        ulong high = 0;
        ulong length = (ulong)bytes.Length;
        while (bytes.Length >= 16)
        {
            low ^= MixLow(BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            low = ((BitOperations.RotateLeft(low, 27) + high) * 5) + 0x52dce729;
            high ^= MixHigh(BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));
            high = ((BitOperations.RotateLeft(high, 31) + low) * 5) + 0x38495ab5;
            bytes = bytes[16..];
        }

        high ^= bytes.Length > 8 ? MixHigh(ReadWord(bytes[8..])) : 0;
        low ^= MixLow(ReadWord(bytes)); // Mixing zero yields zero, so an empty tail needs no check.

        low ^= length;
        high ^= length;
        low += high;
        high += low;
        low = Finish(low);
        high = Finish(high);
        low += high;
        return (low, high + low);
    }

    /// <summary>Reads up to eight bytes as a zero-padded little-endian word. Overlapping reads avoid a loop and a copy.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong ReadWord(ReadOnlySpan<byte> bytes) =>
        bytes.Length switch
        {
            >= 8 => BinaryPrimitives.ReadUInt64LittleEndian(bytes),
            >= 4 => BinaryPrimitives.ReadUInt32LittleEndian(bytes)
                | ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]) << (8 * (bytes.Length - 4))),
            > 0 => bytes[0] | ((ulong)bytes[bytes.Length / 2] << (8 * (bytes.Length / 2))) | ((ulong)bytes[^1] << (8 * (bytes.Length - 1))),
            _ => 0,
        };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong MixLow(ulong word) => BitOperations.RotateLeft(word * Wide1, 31) * Wide2;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong MixHigh(ulong word) => BitOperations.RotateLeft(word * Wide2, 33) * Wide1;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Finish(ulong hash)
    {
        hash ^= hash >> 33;
        hash *= 0xff51afd7ed558ccd;
        hash ^= hash >> 33;
        hash *= 0xc4ceb9fe1a85ec53;
        return hash ^ (hash >> 33);
    }
}
