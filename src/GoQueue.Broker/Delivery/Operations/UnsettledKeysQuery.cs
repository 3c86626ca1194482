using System.Buffers;
using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups.Filters;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A query for the key hashes of a group's unsettled, matching messages in a range. Each response covers a bounded part.</summary>
internal sealed record UnsettledKeysQuery(GroupId Group, Offset From, Offset UpTo)
{
    private const int MaxReads = 8;
    private const int MaxKeys = 65_536;

    public static UnsettledKeysQuery? Read(ReadOnlySpan<byte> body) =>
        GroupMessagesQuery.Read(body) is { } range ? new(range.Group, range.From, range.UpTo) : null;

    /// <summary>Adds the hashes of a response. Returns the offset at which to continue, or None after an error.</summary>
    public static Offset ReadReply(ReadOnlySpan<byte> body, HashSet<uint> keys)
    {
        FieldReader from = new(body);
        Offset next = new(from.ReadNumber());
        for (int left = from.ReadCount(sizeof(uint), int.MaxValue); left > 0; left--)
        {
            keys.Add(from.ReadUInt32());
        }

        return from.IsAtEnd ? next : Offset.None;
    }

    public PartitionOperation ToOperation() =>
        new GroupMessagesQuery(Group, From, UpTo).ToOperation() with
        {
            Kind = OperationKind.FindUnsettledKeys,
        };

    /// <param name="delivery">Knows the keys of leased messages that have left the log.</param>
    public async ValueTask<OperationReply> RunAsync(GroupView partition, DeliveryServices services, GroupDelivery? delivery)
    {
        Result<GroupCursor> found = await partition.InspectAsync(state => services.Offsets.CursorOf(Group, partition.Partition, state));
        if (!found.TryGet(out GroupCursor? cursor, out Error error))
        {
            return OperationReply.Refused(error);
        }

        GroupFilter? filter = services.SettingsOf(Group).Filter is { } text ? GroupFilter.Parse(text).Value : null;
        HashSet<uint> keys = [];
        Offset next = cursor.SkipSettled(Offset.Max(From, partition.LogStart));
        for (int reads = 0; reads < MaxReads && keys.Count < MaxKeys && next < UpTo; reads++)
        {
            using FetchResult read = await partition.ReadAsync(next, GroupReader.MaxScanBytes);
            if (!read.IsOk)
            {
                return OperationReply.Refused(read.Error);
            }

            AddKeys(read, cursor, filter, keys);
            next = cursor.SkipSettled(read.NextOffset);
        }

        keys.UnionWith(delivery?.Limiter.LeasedKeys(UpTo) ?? []);
        return Reply(next, keys);
    }

    public static OperationReply Reply(Offset next, HashSet<uint> keys)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt64(next.Value);
        to.WriteInt32(keys.Count);
        foreach (uint key in keys)
        {
            to.WriteUInt32(key);
        }

        return OperationReply.Of(to.WrittenMemory);
    }

    private void AddKeys(FetchResult read, GroupCursor cursor, GroupFilter? filter, HashSet<uint> keys)
    {
        foreach (BufferSlice slice in read.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                using RecordBatchReader reader =
                    header.IsControl || header.BaseOffset >= UpTo ? default : RecordBatchReader.OpenStored(batch);
                GroupFilter? applied = GroupFilter.ForBatch(batch, filter);
                foreach (Record record in reader)
                {
                    if (!record.KeyIsNull && !cursor.IsSettled(record.Offset) && applied?.Matches(record, header.Lane) is not false)
                    {
                        keys.Add(Murmur3.Hash(record.Key));
                    }
                }
            }
        }
    }
}
