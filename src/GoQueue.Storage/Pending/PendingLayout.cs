using System.Buffers;
using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>The byte layout of pending files (docs/internals/formats/pending-files.md). Readers treat all input as untrusted.</summary>
internal static class PendingLayout
{
    public const int HeaderSize = 52;
    public const int BlockSize = 24;

    /// <summary>The newest format version, whose blocks are <see cref="PackedRows"/>. Files without a filter use version 1.</summary>
    public const byte PackedVersion = 2;

    private const byte FirstVersion = 1;
    private const int ChecksumAt = 4;
    private const int EntryHead = 8 + 8 + 4;
    private const int Removed = -1;

    /// <param name="place">The checksum seed from <see cref="FramedFile.ChecksumSeed"/>.</param>
    /// <param name="blocks">The encoded block index.</param>
    public static byte[] WriteHeader(uint place, in PendingHeader header, ReadOnlySpan<byte> blocks)
    {
        ArrayBufferWriter<byte> to = new(HeaderSize);
        to.Write("GQ"u8);
        to.WriteByte(header.IsPacked ? PackedVersion : FirstVersion);
        to.WriteByte((byte)FileKind.Pending);
        to.WriteUInt32(0);
        to.WriteInt64(header.Count);
        to.WriteInt64(header.Last.First);
        to.WriteInt64(header.Last.Second);
        to.WriteInt64(header.BlocksAt);
        to.WriteInt32(header.BlockCount);
        to.WriteInt32(header.FilterBytes);
        to.WriteUInt32(header.FilterChecksum);
        byte[] bytes = to.WrittenSpan.ToArray();
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(ChecksumAt), Checksum(place, bytes, blocks));
        return bytes;
    }

    /// <summary>Parses a header. Returns false if it is malformed. <see cref="TryReadBlocks"/> verifies its checksum.</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> bytes, long fileLength, out PendingHeader header, out byte version)
    {
        FieldReader from = new(bytes);
        bool isOurs = from.ReadByte() == 'G' & from.ReadByte() == 'Q';
        version = from.ReadByte();
        isOurs &= from.ReadByte() == (byte)FileKind.Pending;
        uint checksum = from.ReadUInt32();
        header = new PendingHeader(
            from.ReadNumber(),
            new PendingKey(from.ReadInt64(), from.ReadInt64()),
            from.ReadNumber(),
            from.ReadInt32()
        )
        {
            FilterBytes = from.ReadInt32(),
            FilterChecksum = from.ReadUInt32(),
            Checksum = checksum,
            IsPacked = version == PackedVersion,
        };
        return isOurs
            && !from.IsBroken
            && header.BlockCount >= 0
            && header.FilterBytes >= 0
            && header.FilterBytes % KeyFilter.BlockBytes == 0
            && header.BlocksAt >= HeaderSize
            && fileLength - header.BlocksAt == ((long)header.BlockCount * BlockSize) + header.FilterBytes;
    }

    public static bool IsKnown(byte version) => version is FirstVersion or PackedVersion;

    public static void WriteBlock(IBufferWriter<byte> to, in PendingBlock block)
    {
        to.WriteInt32(block.Length);
        to.WriteUInt32(block.Checksum);
        to.WriteInt64(block.First.First);
        to.WriteInt64(block.First.Second);
    }

    /// <summary>
    /// Parses the block index. Returns null if the checksum of the header and index is wrong, or if the two are inconsistent.
    /// </summary>
    public static PendingBlock[]? TryReadBlocks(uint place, ReadOnlySpan<byte> header, in PendingHeader described, ReadOnlySpan<byte> bytes)
    {
        if (Checksum(place, header, bytes) != described.Checksum)
        {
            return null;
        }

        FieldReader from = new(bytes);
        PendingBlock[] blocks = new PendingBlock[described.BlockCount];
        long position = HeaderSize;
        for (int i = 0; i < blocks.Length; i++)
        {
            blocks[i] = new PendingBlock(position, from.ReadInt32(), from.ReadUInt32(), new PendingKey(from.ReadInt64(), from.ReadInt64()));
            position += blocks[i].Length;
            if (blocks[i].Length <= 0 || (i > 0 && blocks[i].First <= blocks[i - 1].First))
            {
                return null;
            }
        }

        return from.IsAtEnd && position == described.BlocksAt ? blocks : null;
    }

    public static void WriteEntry(ArrayBufferWriter<byte> to, in PendingEntry entry)
    {
        ReadOnlySpan<byte> value = entry.Value.GetValueOrDefault().Span;
        Span<byte> bytes = to.GetSpan(EntryHead + value.Length);
        BinaryPrimitives.WriteInt64BigEndian(bytes, entry.Key.First);
        BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(long)..], entry.Key.Second);
        BinaryPrimitives.WriteInt32BigEndian(bytes[(2 * sizeof(long))..], entry.IsRemoved ? Removed : value.Length);
        value.CopyTo(bytes[EntryHead..]);
        to.Advance(EntryHead + value.Length);
    }

    /// <summary>
    /// Consumes the first entry of a checksummed block. Returns false if the entry is malformed. The value is a slice of the block.
    /// </summary>
    public static bool TryTakeEntry(ref ReadOnlyMemory<byte> block, out PendingEntry entry)
    {
        FieldReader from = new(block.Span);
        PendingKey key = new(from.ReadInt64(), from.ReadInt64());
        int length = from.ReadInt32();
        if (from.IsBroken || length < Removed || length > block.Length - EntryHead)
        {
            entry = default;
            return false;
        }

        entry = new PendingEntry(key, length == Removed ? (ReadOnlyMemory<byte>?)null : block.Slice(EntryHead, length));
        block = block[(EntryHead + Math.Max(length, 0))..];
        return true;
    }

    /// <summary>Returns the value for a key in a checksummed block, without copying; null if it is absent.</summary>
    public static ReadOnlyMemory<byte>? Find(ReadOnlyMemory<byte> block, PendingKey key)
    {
        ReadOnlySpan<byte> rest = block.Span;
        while (rest.Length >= EntryHead)
        {
            PendingKey at = new(BinaryPrimitives.ReadInt64BigEndian(rest), BinaryPrimitives.ReadInt64BigEndian(rest[sizeof(long)..]));
            int length = BinaryPrimitives.ReadInt32BigEndian(rest[(2 * sizeof(long))..]);
            if (at >= key || length > rest.Length - EntryHead)
            {
                return at == key && length >= 0 && length <= rest.Length - EntryHead
                    ? block.Slice(block.Length - rest.Length + EntryHead, length)
                    : (ReadOnlyMemory<byte>?)null;
            }

            rest = rest[(EntryHead + Math.Max(length, 0))..];
        }

        return null;
    }

    private static uint Checksum(uint place, ReadOnlySpan<byte> header, ReadOnlySpan<byte> blocks) =>
        Crc32C.Append(Crc32C.Append(Crc32C.Append(place, header[..ChecksumAt]), header[(ChecksumAt + sizeof(uint))..HeaderSize]), blocks);
}

/// <param name="Last">The highest key.</param>
/// <param name="BlocksAt">The position of the block index, which follows the blocks.</param>
internal readonly record struct PendingHeader(long Count, PendingKey Last, long BlocksAt, int BlockCount)
{
    /// <summary>The size of the filter that follows the block index; 0 if there is none.</summary>
    public int FilterBytes { get; init; }

    public uint FilterChecksum { get; init; }

    /// <summary>True if the blocks are <see cref="PackedRows"/>.</summary>
    public bool IsPacked { get; init; }

    /// <summary>
    /// The checksum of the header and block index. The index holds each block's checksum, so equal values imply equal files.
    /// </summary>
    public uint Checksum { get; init; }
}

/// <param name="First">The lowest key.</param>
internal readonly record struct PendingBlock(long Position, int Length, uint Checksum, PendingKey First);
