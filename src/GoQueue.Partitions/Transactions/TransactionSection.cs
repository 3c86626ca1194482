using System.Buffers;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.MessageIds;

namespace GoQueue.Partitions.Transactions;

/// <summary>Bytes of the transactions in a snapshot (docs/internals/formats/partition-state.md).</summary>
internal static class TransactionSection
{
    public const short Version = 2;

    /// <summary>The version that older releases can read. Sufficient while no open transaction has messages.</summary>
    public const short WithoutMessages = 1;

    private const int AbortedSize = 4 * sizeof(long);
    private const int OpenSize = 8 + 2 + 8 + 4 + 4;
    private const int RecordSize = 8 + 2 + 8 + 4;
    private const int IdSize = 4 + 8 + 8 + 8;
    private const int RangeSize = 8 + 8;

    public static void Write(
        short version,
        Offset changedAt,
        ImmutableList<AbortedTransaction> aborted,
        OpenTransaction[] open,
        IBufferWriter<byte> to
    )
    {
        to.WriteInt64(changedAt.Value);
        to.WriteInt32(aborted.Count);
        foreach (AbortedTransaction one in aborted)
        {
            to.WriteInt64(one.Producer.Value);
            to.WriteInt64(one.First.Value);
            to.WriteInt64(one.Marker.Value);
            to.WriteInt64(one.Stable.Value);
        }

        to.WriteInt32(open.Length);
        foreach (OpenTransaction one in open)
        {
            to.WriteInt64(one.Producer.Value);
            to.WriteInt16(one.Epoch);
            to.WriteInt64(one.First.Value);
            to.WriteInt32(one.Records.Count);
            foreach (EnlistedRecord record in one.Records)
            {
                to.WriteInt64(record.Offset.Value);
                to.WriteInt16(record.Type);
                to.WriteInt64(record.Time.Value);
                to.WriteBlob(record.Value.Span);
            }

            to.WriteInt32(one.Ids?.Count ?? 0);
            foreach (
                (IdHash id, KnownMessage message) in one.Ids?.OrderBy(static known => known.Value.Offset)
                    ?? Enumerable.Empty<KeyValuePair<IdHash, KnownMessage>>()
            )
            {
                to.WriteInt32((int)id.High);
                to.WriteInt64(id.Low);
                to.WriteInt64(message.Offset.Value);
                to.WriteInt64(message.Timestamp.Value);
            }

            if (version > WithoutMessages)
            {
                to.WriteInt32(one.Messages.Count);
                foreach (OffsetRange range in one.Messages)
                {
                    to.WriteInt64(range.First.Value);
                    to.WriteInt64(range.End.Value);
                }
            }
        }
    }

    /// <summary>Reads a section. Returns false if it is truncated or invalid.</summary>
    /// <param name="open">An empty dictionary that receives the open transactions.</param>
    public static bool TryRead(
        short version,
        ReadOnlySpan<byte> section,
        out Offset changedAt,
        [NotNullWhen(true)] out ImmutableList<AbortedTransaction>? aborted,
        SortedDictionary<ProducerId, OpenTransaction> open
    )
    {
        FieldReader from = new(section);
        aborted = null;
        changedAt = new Offset(from.ReadNumber());
        AbortedTransaction[] ended = new AbortedTransaction[from.ReadCount(AbortedSize, int.MaxValue)];
        for (int i = 0; i < ended.Length; i++)
        {
            ended[i] = new AbortedTransaction(
                new ProducerId(from.ReadNumber()),
                new Offset(from.ReadNumber()),
                new Offset(from.ReadNumber()),
                new Offset(from.ReadNumber())
            );
            if (ended[i].First >= ended[i].Marker || (i > 0 && ended[i].Marker <= ended[i - 1].Marker))
            {
                return false;
            }
        }

        ProducerId previous = ProducerId.None;
        for (int left = from.ReadCount(OpenSize, int.MaxValue); left > 0; left--)
        {
            OpenTransaction transaction = new(
                new ProducerId(from.ReadNumber()),
                from.ReadInt16(),
                new Offset(from.ReadInt64()),
                ReadRecords(ref from)
            )
            {
                Ids = ReadIds(ref from),
                Messages = version > WithoutMessages ? ReadMessages(ref from) : [],
            };
            if (
                from.IsBroken
                || transaction.Producer.Value <= previous.Value
                || transaction.Epoch < 0
                || transaction.First < Offset.None
                || (transaction.First.IsNone && transaction.Records.Count == 0)
            )
            {
                return false;
            }

            previous = transaction.Producer;
            open.Add(previous, transaction);
        }

        aborted = [.. ended];
        return from.IsAtEnd;
    }

    private static Dictionary<IdHash, KnownMessage>? ReadIds(ref FieldReader from)
    {
        int left = from.ReadCount(IdSize, int.MaxValue);
        Dictionary<IdHash, KnownMessage>? ids = left > 0 ? new(left) : null;
        for (; left > 0; left--)
        {
            ids!.TryAdd(
                new IdHash((uint)from.ReadInt32(), from.ReadInt64()),
                new KnownMessage(new Offset(from.ReadNumber()), new UnixMillis(from.ReadInt64()))
            );
        }

        return ids;
    }

    private static List<OffsetRange> ReadMessages(ref FieldReader from)
    {
        List<OffsetRange> messages = [];
        for (int left = from.ReadCount(RangeSize, int.MaxValue); left > 0; left--)
        {
            OffsetRange range = new(new Offset(from.ReadNumber()), new Offset(from.ReadNumber()));
            if (range.End <= range.First || (messages.Count > 0 && range.First <= messages[^1].End))
            {
                from.Break();
                break;
            }

            messages.Add(range);
        }

        return messages;
    }

    private static List<EnlistedRecord> ReadRecords(ref FieldReader from)
    {
        List<EnlistedRecord> records = [];
        for (int left = from.ReadCount(RecordSize, int.MaxValue); left > 0; left--)
        {
            records.Add(
                new EnlistedRecord(
                    new Offset(from.ReadNumber()),
                    from.ReadInt16(),
                    new UnixMillis(from.ReadInt64()),
                    from.ReadBlob(int.MaxValue).ToArray()
                )
            );
        }

        return records;
    }
}
