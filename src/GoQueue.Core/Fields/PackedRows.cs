using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.Intrinsics;

namespace GoQueue.Core.Fields;

/// <summary>
/// Compresses fixed-width rows by omitting the bytes that are identical in all rows (docs/internals/formats/pending-files.md). Intended for
/// hashes with offsets and timestamps, which Snappy compresses slowly and poorly. Input that does not consist of such rows is stored
/// unchanged.
/// </summary>
public static class PackedRows
{
    private const int MinWidth = 16;
    private const int MaxWidth = 64;

    /// <summary>The header size: the row width and a bit mask of the stored bytes.</summary>
    private const int HeadBytes = 1 + sizeof(ulong);

    /// <summary>Returns the buffer size required to pack the given number of bytes.</summary>
    public static int MaxLength(int length) => HeadBytes + MaxWidth + length + sizeof(ulong);

    /// <summary>Packs the rows and returns the number of bytes written.</summary>
    /// <param name="to">The destination, of at least <see cref="MaxLength"/> bytes.</param>
    public static int Pack(ReadOnlySpan<byte> rows, int width, Span<byte> to)
    {
        ulong kept = width is >= MinWidth and <= MaxWidth && rows.Length % width == 0 ? Differing(rows, width) : 0;
        if (kept == 0)
        {
            to[0] = 0;
            rows.CopyTo(to[1..]);
            return 1 + rows.Length;
        }

        to[0] = (byte)width;
        BinaryPrimitives.WriteUInt64BigEndian(to[1..], kept);
        rows[..width].CopyTo(to[HeadBytes..]);
        int at = HeadBytes + width;
        while (TakeColumn(ref kept, out int start, out int length))
        {
            // Copy eight bytes whenever that many remain; the next row overwrites the excess.
            int from = start;
            for (; from <= rows.Length - sizeof(ulong); from += width, at += length)
            {
                BinaryPrimitives.WriteUInt64LittleEndian(
                    to.Slice(at, sizeof(ulong)),
                    BinaryPrimitives.ReadUInt64LittleEndian(rows.Slice(from, sizeof(ulong)))
                );
            }

            if (from < rows.Length)
            {
                rows.Slice(from, length).CopyTo(to[at..]);
                at += length;
            }
        }

        return at;
    }

    /// <summary>Unpacks rows, or returns null if the input is invalid. The output is at most 64 times the size of the input.</summary>
    public static byte[]? Unpack(ReadOnlySpan<byte> packed)
    {
        if (packed is [0, .. var unchanged])
        {
            return unchanged.ToArray();
        }

        if (packed is not [>= MinWidth and <= MaxWidth and var width, ..] || packed.Length < HeadBytes + width)
        {
            return null;
        }

        ulong kept = BinaryPrimitives.ReadUInt64BigEndian(packed[1..]);
        ReadOnlySpan<byte> columns = packed[(HeadBytes + width)..];
        if (
            kept == 0
            || BitOperations.Log2(kept) >= width
            || columns.Length % BitOperations.PopCount(kept) != 0
            || columns.Length > Array.MaxLength / MaxWidth
        )
        {
            return null;
        }

        byte[] rows = new byte[columns.Length / BitOperations.PopCount(kept) * width];
        for (int row = 0; row < rows.Length; row += width)
        {
            packed.Slice(HeadBytes, width).CopyTo(rows.AsSpan(row));
        }

        while (TakeColumn(ref kept, out int start, out int length))
        {
            for (int to = start; to < rows.Length; to += width, columns = columns[length..])
            {
                columns[..length].CopyTo(rows.AsSpan(to));
            }
        }

        return rows;
    }

    /// <summary>Returns a mask of the byte positions in which any row differs from the first.</summary>
    private static ulong Differing(ReadOnlySpan<byte> rows, int width)
    {
        ulong differing = 0;
        for (int next = 0; next < width && !rows.IsEmpty; next += MinWidth)
        {
            int start = Math.Min(next, width - MinWidth);
            Vector128<byte> first = Vector128.Create(rows[start..]);
            Vector128<byte> changes = Vector128<byte>.Zero;
            for (int at = start + width; at < rows.Length; at += width)
            {
                changes |= Vector128.Create(rows.Slice(at, MinWidth)) ^ first;
            }

            differing |= (ulong)(~Vector128.Equals(changes, Vector128<byte>.Zero)).ExtractMostSignificantBits() << start;
        }

        return differing;
    }

    /// <summary>Takes the first run of adjacent stored bytes, at most eight, from the mask.</summary>
    private static bool TakeColumn(ref ulong kept, out int start, out int length)
    {
        start = BitOperations.TrailingZeroCount(kept);
        length = Math.Min(BitOperations.TrailingZeroCount(~(kept >> start)), sizeof(ulong));
        kept &= ~(((1UL << length) - 1) << start);
        return length > 0;
    }
}
