using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Jobs;

/// <summary>A <see cref="JobEnd"/> in the history.</summary>
/// <param name="EndedAt">None for the due copy of a delayed message whose cancellation has its own entry.</param>
/// <param name="Stamp">Orders the entries of a partition. See <see cref="JobKeys.StampOf"/>.</param>
/// <param name="Generation">The id of a <see cref="JobGeneration"/>, or <see cref="JobKeys.AllGroups"/>.</param>
/// <param name="IsDelayed">Whether the offset is that of a delayed message that was not due yet.</param>
public sealed record EndEntry(JobEnd Jobs, UnixMillis EndedAt, long Stamp, long Generation, bool IsDelayed)
{
    public static EndEntry Read(PendingEntry entry)
    {
        FieldReader from = new(entry.Value!.Value.Span);
        return new(JobEnd.Read(ref from), new UnixMillis(from.ReadInt64()), from.ReadInt64(), from.ReadInt64(), from.ReadBoolean());
    }

    internal byte[] Encode(ArrayBufferWriter<byte> scratch)
    {
        scratch.ResetWrittenCount();
        Jobs.Write(scratch);
        scratch.WriteInt64(EndedAt.Value);
        scratch.WriteInt64(Stamp);
        scratch.WriteInt64(Generation);
        scratch.WriteBoolean(IsDelayed);
        return scratch.WrittenSpan.ToArray();
    }
}
