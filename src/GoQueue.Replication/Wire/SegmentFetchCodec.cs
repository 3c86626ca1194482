using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Replication.Wire;

/// <summary>The common fields of the requests for a segment's manifest and data (<c>SegmentFetch</c>, kinds 2 and 3).</summary>
/// <param name="LeaderEpoch">The leader epoch in which the segment was offered.</param>
/// <param name="BrokerEpoch">The follower's registration.</param>
public readonly record struct SegmentRequester(TopicPartition Partition, LeaderEpoch LeaderEpoch, BrokerEpoch BrokerEpoch);

/// <summary>Identifies a sealed segment by its offsets, size and CRC-32C. Equal manifests mean equal bytes.</summary>
public readonly record struct SegmentManifest(Offset BaseOffset, Offset EndOffset, long SizeBytes, uint Checksum);

/// <summary>
/// Encodes segment manifest and chunk messages (docs/internals/protocols/replica-fetch.md). Decoding is safe for any input and rejects
/// non-canonical data.
/// </summary>
public static class SegmentFetchCodec
{
    /// <summary>The header size of a chunk response.</summary>
    public const int PartHead = 6;

    /// <summary>The largest valid segment size.</summary>
    public const long MaxSegmentBytes = int.MaxValue;

    private const byte Version = 1;
    private const byte Manifest = 2;
    private const byte Part = 3;
    private const int RequesterSize = 34;
    private const int ManifestSize = 28;
    private const int ManifestRequestSize = RequesterSize + 8;
    private const int ManifestResponseSize = 2 + ManifestSize;
    private const int PartRequestSize = RequesterSize + ManifestSize + 12;

    /// <summary>Returns the kind byte of a <c>SegmentFetch</c> request, or 0 if the request is too short.</summary>
    public static byte KindOf(ReadOnlySpan<byte> request) => request.Length > 1 ? request[1] : (byte)0;

    public static bool IsManifest(byte kind) => kind == Manifest;

    public static bool IsPart(byte kind) => kind == Part;

    /// <summary>Asks for the segment that begins at <paramref name="baseOffset"/>. The caller owns the buffer.</summary>
    public static SharedBuffer EncodeManifestRequest(in SegmentRequester requester, Offset baseOffset)
    {
        SharedBuffer buffer = SharedBuffer.Rent(ManifestRequestSize);
        WireWriter to = new(buffer.Span);
        Write(ref to, Manifest, requester);
        to.Int64(baseOffset.Value);
        to.CheckFull();
        return buffer;
    }

    /// <summary>Errors: MalformedRequest.</summary>
    public static Result<(SegmentRequester Asker, Offset BaseOffset)> DecodeManifestRequest(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        bool isSane = TryRead(ref from, Manifest, out SegmentRequester requester);
        Offset baseOffset = new(from.ReadInt64());
        return isSane && baseOffset.Value >= 0 && bytes.Length == ManifestRequestSize
            ? (requester, baseOffset)
            : Malformed("manifest request");
    }

    /// <summary>The caller owns the buffer.</summary>
    public static SharedBuffer EncodeManifest(in SegmentManifest manifest)
    {
        SharedBuffer buffer = SharedBuffer.Rent(ManifestResponseSize);
        WireWriter to = new(buffer.Span);
        to.Byte(Version);
        to.Byte(0);
        Write(ref to, manifest);
        to.CheckFull();
        return buffer;
    }

    /// <summary>Errors: MalformedRequest.</summary>
    public static Result<SegmentManifest> DecodeManifest(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        bool isKnown = from.ReadByte() == Version & from.ReadByte() == 0;
        bool isSane = TryRead(ref from, out SegmentManifest manifest);
        return isKnown && isSane && bytes.Length == ManifestResponseSize ? manifest : Malformed("manifest");
    }

    /// <summary>
    /// Asks for at most <paramref name="maxBytes"/> of a segment from <paramref name="position"/> on. The caller owns the buffer.
    /// </summary>
    public static SharedBuffer EncodePartRequest(in SegmentRequester requester, in SegmentManifest manifest, long position, int maxBytes)
    {
        SharedBuffer buffer = SharedBuffer.Rent(PartRequestSize);
        WireWriter to = new(buffer.Span);
        Write(ref to, Part, requester);
        Write(ref to, manifest);
        to.Int64(position);
        to.Int32(maxBytes);
        to.CheckFull();
        return buffer;
    }

    /// <summary>Errors: MalformedRequest.</summary>
    public static Result<(SegmentRequester Asker, SegmentManifest Segment, long Position, int MaxBytes)> DecodePartRequest(
        ReadOnlySpan<byte> bytes
    )
    {
        FieldReader from = new(bytes);
        bool isSane = TryRead(ref from, Part, out SegmentRequester requester) & TryRead(ref from, out SegmentManifest manifest);
        long position = from.ReadInt64();
        int maxBytes = from.ReadInt32();
        bool fits = isSane && position >= 0 && position < manifest.SizeBytes && maxBytes > 0 && bytes.Length == PartRequestSize;
        return fits ? (requester, manifest, position, maxBytes) : Malformed("part request");
    }

    /// <summary>Encodes the header that precedes a chunk. The caller owns the buffer.</summary>
    public static SharedBuffer EncodePartHead(ReadOnlySpan<byte> part)
    {
        SharedBuffer buffer = SharedBuffer.Rent(PartHead);
        WireWriter to = new(buffer.Span);
        to.Byte(Version);
        to.Byte(0);
        to.UInt32(Crc32C.Compute(part));
        to.CheckFull();
        return buffer;
    }

    /// <summary>Verifies a chunk's length and checksum. Errors: MalformedRequest.</summary>
    public static Error? CheckPart(ReadOnlySpan<byte> bytes, int expected)
    {
        FieldReader from = new(bytes);
        bool isKnown = from.ReadByte() == Version & from.ReadByte() == 0;
        uint checksum = from.ReadUInt32();
        bool isSound = isKnown && bytes.Length == PartHead + expected && Crc32C.Compute(bytes[PartHead..]) == checksum;
        return isSound ? null : Malformed("part");
    }

    private static void Write(ref WireWriter to, byte kind, in SegmentRequester requester)
    {
        to.Byte(Version);
        to.Byte(kind);
        to.Partition(requester.Partition);
        to.Int32(requester.LeaderEpoch.Value);
        to.Int64(requester.BrokerEpoch.Value);
    }

    private static void Write(ref WireWriter to, in SegmentManifest manifest)
    {
        to.Int64(manifest.BaseOffset.Value);
        to.Int64(manifest.EndOffset.Value);
        to.Int64(manifest.SizeBytes);
        to.UInt32(manifest.Checksum);
    }

    private static bool TryRead(ref FieldReader from, byte kind, out SegmentRequester requester)
    {
        bool isKnown = from.ReadByte() == Version & from.ReadByte() == kind;
        requester = new SegmentRequester(from.ReadPartition(), new LeaderEpoch(from.ReadInt32()), new BrokerEpoch(from.ReadInt64()));
        return isKnown && requester.Partition.Partition.Value >= 0 && requester.LeaderEpoch.Value >= 0 && requester.BrokerEpoch.Value >= 0;
    }

    private static bool TryRead(ref FieldReader from, out SegmentManifest manifest)
    {
        manifest = new SegmentManifest(new Offset(from.ReadInt64()), new Offset(from.ReadInt64()), from.ReadInt64(), from.ReadUInt32());
        return manifest.BaseOffset.Value >= 0
            && manifest.EndOffset > manifest.BaseOffset
            && manifest.SizeBytes is > 0 and <= MaxSegmentBytes;
    }

    private static Error Malformed(string what) =>
        new(ErrorCode.MalformedRequest, $"the segment {what} is corrupt or has an unsupported version");
}
