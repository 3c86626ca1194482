using System.Buffers;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Backups;

/// <summary>The batches of a copy below its state snapshot. No restore changes them, so a standby stores them in advance.</summary>
/// <param name="Lineage">See <see cref="PartitionCopy.Lineage"/>.</param>
internal sealed record StagedLog(Guid Lineage, ExportHead Head)
{
    /// <summary>A shorter tail of a tiered partition is replaced too often to be worth staging.</summary>
    private const int MinTieredBytes = 8 << 20;

    /// <summary>Returns null if the copy has nothing to stage.</summary>
    public static StagedLog? Of(PartitionCopy copy) =>
        copy.Lineage != Guid.Empty
        && copy.Head.StateAt > copy.Head.First
        && (copy.LastRange is null || RestoreSpace.BytesOf(copy) >= MinTieredBytes)
            ? new StagedLog(copy.Lineage, copy.Head with { Time = default })
            : null;

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteGuid(Lineage);
        to.WriteHead(Head);
    }

    public static StagedLog Read(ref FieldReader from) => new(from.ReadGuid(), from.ReadHead());
}
