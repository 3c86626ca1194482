using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The values are part of the peer protocol.</summary>
internal enum CopyStep
{
    None = 0,

    /// <summary>Copies the newest snapshot, sets the mark to the high watermark, and starts copying up to it.</summary>
    Begin = 1,

    /// <summary>Continues copying up to the mark.</summary>
    Continue = 2,

    /// <summary>Copies from the mark to the current high watermark, and lists the commit markers in between.</summary>
    Finish = 3,

    /// <summary>Uploads the tiered range that contains the mark again, from the local log. Needs format level 3.</summary>
    Repair = 4,

    /// <summary>Like <see cref="Begin"/>, once the leader is frozen and all its writes are committed. Needs format level 4.</summary>
    Drain = 5,
}

/// <summary>A request to a <see cref="PartitionCopier"/>, or its response. The leader keeps no state between requests.</summary>
internal sealed record CopyCall(CopyStep Step, string Url, Generation Generation, long Cut, PartitionCopy Copy)
{
    public (Offset Offset, TransactionId Marker)[] Commits { get; init; } = [];

    /// <summary>The small parts that the controller packs; null if the leader uploads all parts. Needs format level 3.</summary>
    public byte[][]? SmallParts { get; init; }

    /// <summary>Whether the copy continues after a tiered range that is damaged in the tiering store. Needs <see cref="SmallParts"/>.</summary>
    public bool SkipsDamage { get; init; }

    /// <summary>In a response, whether this step has skipped a range.</summary>
    public bool HasSkipped { get; init; }

    public ReadOnlyMemory<byte> Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte((byte)Step);
        to.WriteUtf8(Url);
        to.WriteInt32(Generation.Number);
        to.WriteGuid(Generation.Owner);
        to.WriteInt64(Cut);
        Copy.Write(to);
        to.WriteList(Commits, commit =>
        {
            to.WriteInt64(commit.Offset.Value);
            to.WriteMarker(commit.Marker);
        });
        if (SmallParts is not null)
        {
            to.WriteList(SmallParts, part => to.WriteBlob(part));
            to.WriteBoolean(SkipsDamage);
            to.WriteBoolean(HasSkipped);
        }

        if (Copy.Lineage != Guid.Empty)
        {
            to.WriteGuid(Copy.Lineage);
        }

        return to.WrittenMemory;
    }

    public static Result<CopyCall> Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        CopyCall call = new(
            (CopyStep)from.ReadByte(),
            from.ReadUtf8(),
            new Generation(from.ReadInt32(), from.ReadGuid()),
            from.ReadNumber(),
            PartitionCopy.Read(ref from)
        )
        {
            Commits = from.ReadList(static (ref FieldReader item) => (new Offset(item.ReadNumber()), item.ReadMarker())),
            SmallParts = from.IsAtEnd
                ? null
                : from.ReadList(static (ref FieldReader item) => item.ReadBlob(PackSlot.MaxPartBytes).ToArray()),
            SkipsDamage = !from.IsAtEnd && from.ReadBoolean(),
            HasSkipped = !from.IsAtEnd && from.ReadBoolean(),
        };
        call = from.IsAtEnd ? call : call with { Copy = call.Copy with { Lineage = from.ReadGuid() } };
        return from.IsAtEnd && call.Step is >= CopyStep.Begin and <= CopyStep.Drain
            ? call
            : new Error(ErrorCode.MalformedRequest, "a backup message is malformed");
    }
}
