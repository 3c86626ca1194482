using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Segments;

/// <summary>
/// The first 4096 bytes of a segment file, with the log identity and base offset (docs/internals/formats/segment.md). It fills a whole
/// block, so that the data after it is aligned for direct I/O.
/// </summary>
/// <remarks>
/// Invariant: a file gets a segment name only after its header is on disk (in <see cref="Segment.Create"/> and all other code that creates
/// segments). No crash can leave a segment without a header, so a missing, invalid or foreign header is always corruption.
/// </remarks>
internal static class SegmentHeader
{
    public const int Size = 4096;

    /// <summary>The number of header bytes in use. The rest are zero.</summary>
    public const int HeadSize = 36;

    private const byte Version = 2; // segments of version 1 had no header: they began with a batch
    private const int ChecksumAt = 4;
    private const int BaseOffsetAt = 8;
    private const int IdentityAt = 16;

    public static byte[] Make(LogIdentity identity, Offset baseOffset)
    {
        byte[] block = new byte[Size];
        block[0] = (byte)'G';
        block[1] = (byte)'Q';
        block[2] = Version;
        block[3] = (byte)FileKind.Segment;
        BinaryPrimitives.WriteInt64BigEndian(block.AsSpan(BaseOffsetAt), baseOffset.Value);
        identity.Write(block.AsSpan(IdentityAt));
        BinaryPrimitives.WriteUInt32BigEndian(block.AsSpan(ChecksumAt), Checksum(block));
        return block;
    }

    /// <summary>
    /// Returns true if the segment's header matches this log and base offset. Otherwise the whole segment counts as corrupt.
    /// </summary>
    /// <exception cref="NewerFormatException">The segment has a newer format version.</exception>
    public static bool IsOwn(LogFolder directory, Offset baseOffset)
    {
        string name = SegmentName.Of(baseOffset, SegmentName.Log);
        using ILogFile file = directory.Open(name, writable: false);
        byte[] block = new byte[Size];
        return file.Read(0, block) == Size
            && TryParse(block, $"{directory.Path}/{name}", out LogIdentity identity, out Offset found)
            && identity == directory.Identity
            && found == baseOffset;
    }

    /// <summary>Rejects a segment in the unreleased headerless format, without modifying the directory.</summary>
    /// <exception cref="OlderFormatException">The file begins with a batch.</exception>
    public static void ThrowIfOlderFormat(ILogDirectory directory, string name)
    {
        using ILogFile file = directory.Open(name, writable: false);
        byte[] head = new byte[RecordBatchLayout.HeaderSize];
        if (file.Read(0, head) != head.Length || !BatchScanner.TryMeasure(head, file.Length, out int size))
        {
            return;
        }

        using SharedBuffer batch = SharedBuffer.Rent(size);
        if (file.Read(0, batch.Span) == size && BatchScanner.HasValidCrc(batch.Span))
        {
            throw new OlderFormatException($"{directory.Path}/{name}", 1, Version);
        }
    }

    /// <summary>Validates a whole header block. This is the fuzzing entry point.</summary>
    /// <exception cref="NewerFormatException">The header is intact but has a newer format version.</exception>
    public static bool TryParse(ReadOnlySpan<byte> block, string path, out LogIdentity identity, out Offset baseOffset)
    {
        identity = default;
        baseOffset = Offset.None;
        if (
            block.Length < Size
            || block[0] != 'G'
            || block[1] != 'Q'
            || block[3] != (byte)FileKind.Segment
            || BinaryPrimitives.ReadUInt32BigEndian(block[ChecksumAt..]) != Checksum(block)
        )
        {
            return false;
        }

        if (block[2] > Version)
        {
            throw new NewerFormatException(path, block[2], Version);
        }

        identity = LogIdentity.Read(block[IdentityAt..]);
        baseOffset = new Offset(BinaryPrimitives.ReadInt64BigEndian(block[BaseOffsetAt..]));
        return baseOffset.Value >= 0;
    }

    private static uint Checksum(ReadOnlySpan<byte> block) =>
        Crc32C.Append(Crc32C.Compute(block[..ChecksumAt]), block[(ChecksumAt + 4)..Size]);
}
