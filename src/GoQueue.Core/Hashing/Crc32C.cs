using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace GoQueue.Core;

/// <summary>
/// CRC-32C (Castagnoli), the checksum of record batches and of all GoQueue files. Uses the CPU instruction where available.
/// </summary>
/// <remarks>
/// The instruction has a latency of three cycles, but the CPU can start one per cycle. Long inputs are therefore processed in three
/// interleaved lanes whose results are combined with a table (M. Adler's method). Compared with a single loop (best of 60 runs), throughput
/// rises from 10.4 to 18.7 GB/s at 64 KiB and from 11.3 to 16.6 GB/s at 4 KiB, and is equal for smaller inputs. CPUs with 512-bit
/// carry-less multiplication instead fold long inputs in one pass, which also suits data that is not in the CPU cache.
/// </remarks>
public static class Crc32C
{
    private const int LaneBytes = 1024;
    private const int LaneWords = LaneBytes / sizeof(ulong);

#if NET10_0_OR_GREATER
    private const int FoldBytes = 256;
    private const uint ReflectedPolynomial = 0x82F63B78;

    /// <summary>
    /// The multipliers that shift the two halves of a 128-bit value by <see cref="FoldBytes"/> towards the end of the input.
    /// </summary>
    private static readonly Vector512<ulong> PastFold = Vector512.Create(
        Vector128.Create(PowerOfX((FoldBytes * 8) + 31), PowerOfX((FoldBytes * 8) - 33))
    );
#endif

    /// <summary>Lookup tables, one per checksum byte, that advance a checksum over <see cref="LaneBytes"/> zero bytes.</summary>
    private static readonly uint[] PastLane = BuildPastLane();

    /// <summary>The checksum of <paramref name="data"/>.</summary>
    public static uint Compute(ReadOnlySpan<byte> data) => Append(0, data);

    /// <summary>Continues a checksum: <c>Append(Compute(a), b) == Compute(a + b)</c>.</summary>
    public static uint Append(uint checksum, ReadOnlySpan<byte> data)
    {
        uint crc = ~checksum;
#if NET10_0_OR_GREATER
        if (Pclmulqdq.V512.IsSupported && data.Length >= 4 * FoldBytes)
        {
            crc = AppendFolded(crc, MemoryMarshal.Cast<byte, Vector512<ulong>>(data[..(data.Length / FoldBytes * FoldBytes)]));
            data = data[(data.Length / FoldBytes * FoldBytes)..];
        }
#endif

        while (data.Length >= 3 * LaneBytes && BitConverter.IsLittleEndian)
        {
            crc = AppendThreeLanes(crc, data);
            data = data[(3 * LaneBytes)..];
        }

        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(data);
        foreach (ulong word in words)
        {
            crc = BitOperations.Crc32C(crc, BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word));
        }

        foreach (byte tail in data[(words.Length * sizeof(ulong))..])
        {
            crc = BitOperations.Crc32C(crc, tail);
        }

        return ~crc;
    }

#if NET10_0_OR_GREATER
    /// <summary>Folds each 256-byte block into the next, which preserves the checksum, until only the last block remains.</summary>
    private static uint AppendFolded(uint crc, ReadOnlySpan<Vector512<ulong>> data)
    {
        (Vector512<ulong> a, Vector512<ulong> b, Vector512<ulong> c, Vector512<ulong> d) = (
            data[0] ^ Vector512.CreateScalar((ulong)crc),
            data[1],
            data[2],
            data[3]
        );
        Vector512<ulong> by = PastFold;
        for (data = data[4..]; data.Length >= 4; data = data[4..])
        {
            a = Fold(a, by) ^ data[0];
            b = Fold(b, by) ^ data[1];
            c = Fold(c, by) ^ data[2];
            d = Fold(d, by) ^ data[3];
        }

        crc = 0;
        foreach (ulong word in MemoryMarshal.Cast<Vector512<ulong>, ulong>([a, b, c, d]))
        {
            crc = BitOperations.Crc32C(crc, word);
        }

        return crc;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<ulong> Fold(Vector512<ulong> sum, Vector512<ulong> by) =>
        Pclmulqdq.V512.CarrylessMultiply(sum, by, 0x00) ^ Pclmulqdq.V512.CarrylessMultiply(sum, by, 0x11);

    /// <summary>Returns x to the given power, modulo the CRC polynomial and bit-reflected.</summary>
    private static ulong PowerOfX(int exponent)
    {
        uint power = 1u << 31;
        for (int i = 0; i < exponent; i++)
        {
            power = (power >> 1) ^ ((power & 1) * ReflectedPolynomial);
        }

        return power;
    }
#endif

    private static uint AppendThreeLanes(uint crc, ReadOnlySpan<byte> data)
    {
        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(data[..(3 * LaneBytes)]);
        ref ulong first = ref MemoryMarshal.GetReference(words);
        uint second = 0;
        uint third = 0;
        for (int i = 0; i < LaneWords; i++)
        {
            // The slice above guarantees the bounds. Bounds checks would cancel the speedup.
            crc = BitOperations.Crc32C(crc, Unsafe.Add(ref first, i));
            second = BitOperations.Crc32C(second, Unsafe.Add(ref first, i + LaneWords));
            third = BitOperations.Crc32C(third, Unsafe.Add(ref first, i + (2 * LaneWords)));
        }

        return Advance(Advance(crc) ^ second) ^ third;
    }

    /// <summary>The checksum after <see cref="LaneBytes"/> further zero bytes. CRCs are linear, so it is the sum over the bytes.</summary>
    private static uint Advance(uint crc) =>
        PastLane[(byte)crc] ^ PastLane[256 + (byte)(crc >> 8)] ^ PastLane[512 + (byte)(crc >> 16)] ^ PastLane[768 + (int)(crc >> 24)];

    private static uint[] BuildPastLane()
    {
        Span<uint> ofBit = stackalloc uint[32];
        for (int bit = 0; bit < 32; bit++)
        {
            ofBit[bit] = 1u << bit;
            for (int i = 0; i < LaneWords; i++)
            {
                ofBit[bit] = BitOperations.Crc32C(ofBit[bit], 0UL);
            }
        }

        uint[] table = new uint[4 * 256];
        for (int i = 0; i < table.Length; i++)
        {
            for (int bit = 0; bit < 8; bit++)
            {
                table[i] ^= (i >> bit & 1) == 0 ? 0 : ofBit[(i / 256 * 8) + bit];
            }
        }

        return table;
    }
}
