using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace GoQueue.Harness.Verification;

/// <summary>A record batch in a segment file.</summary>
/// <param name="Next">The offset after its last record.</param>
/// <param name="Hash">The hash of all the batch's bytes.</param>
/// <param name="Checksum">The stored and verified CRC-32C of everything after the checksum field.</param>
internal readonly record struct StoredBatch(long Base, long Next, UInt128 Hash, uint Checksum);

/// <summary>Reads a partition's segments from the byte layout in docs/internals, without using product code.</summary>
internal static class BatchFile
{
    private const int HeaderBytes = 61;
    private const int SegmentHeaderBytes = 4096;

    /// <summary>All batches of a partition in order, up to the end of what was written.</summary>
    /// <exception cref="HarnessException">A batch is corrupt, or a file belongs to another partition.</exception>
    public static IEnumerable<StoredBatch> Read(string folder) => Parse(Files(folder, "*.log"));

    /// <summary>Reads the batches before a replica's first segment from the partition's folder in a directory store.</summary>
    /// <exception cref="HarnessException">An offset is neither in the store nor on the replica.</exception>
    public static IEnumerable<StoredBatch> ReadEvicted(string folder, string ranges)
    {
        long localStart = Files(folder, "*.log") is [var oldest, ..] ? long.Parse(Path.GetFileNameWithoutExtension(oldest)) : 0;
        long next = 0;
        string[] files = Directory.Exists(ranges) ? Files(ranges, "*.range") : [];

        // Orphaned ranges overlap the others.
        foreach (
            StoredBatch batch in files.SelectMany(static file => Parse([file])).Where(batch => batch.Base == next && next < localStart)
        )
        {
            next = batch.Next;
            yield return batch;
        }

        if (next < localStart)
        {
            throw new HarnessException($"offset {next} is neither in {ranges} nor in {folder}");
        }
    }

    private static string[] Files(string folder, string pattern) => [.. Directory.GetFiles(folder, pattern).Order(StringComparer.Ordinal)];

    private static IEnumerable<StoredBatch> Parse(string[] files)
    {
        long expected = -1;
        foreach (string file in files)
        {
            byte[] bytes = File.ReadAllBytes(file);
            int at = 0;
            if (Path.GetExtension(file) == ".range")
            {
                bytes = bytes[..^BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(^4))]; // removes the footer
            }
            else
            {
                CheckOwner(bytes, file);
                at = SegmentHeaderBytes;
            }

            while (at + HeaderBytes <= bytes.Length)
            {
                ReadOnlySpan<byte> header = bytes.AsSpan(at, HeaderBytes);
                int size = BinaryPrimitives.ReadInt32BigEndian(header[8..]) + 12;
                long first = BinaryPrimitives.ReadInt64BigEndian(header);
                if (size < HeaderBytes || header[16] != 2)
                {
                    break; // zeros: the end
                }

                if (
                    size > bytes.Length - at
                    || BinaryPrimitives.ReadUInt32BigEndian(header[17..]) != Checksum(bytes.AsSpan(at + 21, size - 21))
                )
                {
                    throw new HarnessException($"{file} has a damaged batch at byte {at}");
                }

                if (first < expected)
                {
                    throw new HarnessException($"{file} has offset {first} at byte {at}, behind {expected - 1}");
                }

                expected = first + BinaryPrimitives.ReadInt32BigEndian(header[23..]) + 1;
                yield return new StoredBatch(
                    first,
                    expected,
                    Hash(bytes.AsSpan(at, size)),
                    BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(at + 17))
                );
                at += size;
            }
        }
    }

    /// <summary>Checks that the header's topic and partition match the folder name, and its base offset the file name.</summary>
    private static void CheckOwner(ReadOnlySpan<byte> bytes, string file)
    {
        bool isHeader = bytes.Length >= SegmentHeaderBytes && bytes[..4].SequenceEqual("GQ\u0002\u000c"u8);
        string owner = isHeader
            ? $"{new Guid(bytes[16..32], bigEndian: true):n}-{BinaryPrimitives.ReadInt32BigEndian(bytes[32..])}"
            : "no segment";
        string first = isHeader ? $"{BinaryPrimitives.ReadInt64BigEndian(bytes[8..]):D20}" : string.Empty;
        if (owner != Path.GetFileName(Path.GetDirectoryName(file)) || first != Path.GetFileNameWithoutExtension(file))
        {
            throw new HarnessException($"{file} is {owner} {first}");
        }
    }

    private static UInt128 Hash(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return BinaryPrimitives.ReadUInt128BigEndian(hash);
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        uint crc = uint.MaxValue;
        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (ulong word in words)
        {
            crc = BitOperations.Crc32C(crc, word);
        }

        foreach (byte one in bytes[(words.Length * sizeof(ulong))..])
        {
            crc = BitOperations.Crc32C(crc, one);
        }

        return ~crc;
    }
}
