using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Replication.Wire;

/// <summary>Identifies a pending file by its state part, seal range, size and checksum.</summary>
public readonly record struct PendingManifest(short Part, long First, long Last, long SizeBytes, uint Checksum);

/// <summary>
/// Encodes the requests for a snapshot's pending file list and for a chunk of one file (<c>SegmentFetch</c>, kinds 4 and 5;
/// docs/internals/protocols/replica-fetch.md). Chunk responses use the segment chunk format.
/// </summary>
public static class PendingFetchCodec
{
    public const byte ListKind = 4;
    public const byte PartKind = 5;

    private const byte Version = 1;
    private const int ManifestSize = 2 + 8 + 8 + 8 + 4;

    /// <param name="part">The section number of the state part.</param>
    /// <param name="seals">The number of seals that the snapshot depends on.</param>
    public static SharedBuffer EncodeListRequest(in SegmentRequester requester, short part, long seals)
    {
        ArrayBufferWriter<byte> to = Begin(ListKind, requester);
        to.WriteInt16(part);
        to.WriteInt64(seals);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    /// <summary>Errors: MalformedRequest.</summary>
    public static Result<(SegmentRequester Asker, short Part, long Seals)> DecodeListRequest(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        SegmentRequester requester = ReadRequester(ref from, ListKind);
        (short part, long seals) = (from.ReadInt16(), from.ReadNumber());
        return from.IsAtEnd ? (requester, part, seals) : Malformed("request for a list of files");
    }

    /// <summary>The caller owns the buffer.</summary>
    public static SharedBuffer EncodeList(IReadOnlyList<PendingManifest> files)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte(Version);
        to.WriteByte(0);
        to.WriteInt32(files.Count);
        foreach (PendingManifest file in files)
        {
            Write(to, file);
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    /// <summary>Errors: MalformedRequest.</summary>
    public static Result<IReadOnlyList<PendingManifest>> DecodeList(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        bool isKnown = from.ReadByte() == Version & from.ReadByte() == 0;
        PendingManifest[] files = new PendingManifest[from.ReadCount(ManifestSize, int.MaxValue)];
        for (int i = 0; i < files.Length; i++)
        {
            files[i] = ReadManifest(ref from);
        }

        return isKnown && from.IsAtEnd ? files : Malformed("list of files");
    }

    /// <summary>Asks for exactly <paramref name="length"/> bytes of a file. The caller owns the buffer.</summary>
    public static SharedBuffer EncodePartRequest(in SegmentRequester requester, in PendingManifest file, long position, int length)
    {
        ArrayBufferWriter<byte> to = Begin(PartKind, requester);
        Write(to, file);
        to.WriteInt64(position);
        to.WriteInt32(length);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    /// <summary>Errors: MalformedRequest.</summary>
    public static Result<(SegmentRequester Asker, PendingManifest File, long Position, int Length)> DecodePartRequest(
        ReadOnlySpan<byte> bytes
    )
    {
        FieldReader from = new(bytes);
        SegmentRequester requester = ReadRequester(ref from, PartKind);
        PendingManifest file = ReadManifest(ref from);
        (long position, int length) = (from.ReadNumber(), from.ReadInt32());
        return from.IsAtEnd && length > 0 && position + length <= file.SizeBytes
            ? (requester, file, position, length)
            : Malformed("request for a part of a file");
    }

    private static ArrayBufferWriter<byte> Begin(byte kind, in SegmentRequester requester)
    {
        ArrayBufferWriter<byte> to = new(96);
        to.WriteByte(Version);
        to.WriteByte(kind);
        to.WriteGuid(requester.Partition.Topic.Value);
        to.WriteInt32(requester.Partition.Partition.Value);
        to.WriteInt32(requester.LeaderEpoch.Value);
        to.WriteInt64(requester.BrokerEpoch.Value);
        return to;
    }

    private static SegmentRequester ReadRequester(ref FieldReader from, byte kind)
    {
        bool isKnown = from.ReadByte() == Version & from.ReadByte() == kind;
        SegmentRequester requester = new(from.ReadPartition(), new LeaderEpoch(from.ReadInt32()), new BrokerEpoch(from.ReadInt64()));
        if (!isKnown || requester.Partition.Partition.Value < 0 || requester.LeaderEpoch.Value < 0 || requester.BrokerEpoch.Value < 0)
        {
            from.Break();
        }

        return requester;
    }

    private static void Write(ArrayBufferWriter<byte> to, in PendingManifest file)
    {
        to.WriteInt16(file.Part);
        to.WriteInt64(file.First);
        to.WriteInt64(file.Last);
        to.WriteInt64(file.SizeBytes);
        to.WriteUInt32(file.Checksum);
    }

    private static PendingManifest ReadManifest(ref FieldReader from)
    {
        PendingManifest file = new(from.ReadInt16(), from.ReadNumber(), from.ReadNumber(), from.ReadNumber(), from.ReadUInt32());
        if (file.Part < 0 || file.First < 1 || file.Last < file.First || file.SizeBytes < 1)
        {
            from.Break();
        }

        return file;
    }

    private static Error Malformed(string what) =>
        new(ErrorCode.MalformedRequest, $"the pending-state {what} is malformed or has an unsupported version");
}
