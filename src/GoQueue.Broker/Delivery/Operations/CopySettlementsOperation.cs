using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A request to settle for one group the messages of a partition that another group has settled.</summary>
internal sealed record CopySettlementsOperation(GroupId From, GroupId To)
{
    private const int MaxRangesPerRecord = 10_000;

    public static CopySettlementsOperation? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        CopySettlementsOperation read = new(new GroupId(from.ReadGuid()), new GroupId(from.ReadGuid()));
        return from.IsAtEnd ? read : null;
    }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(32);
        to.WriteGuid(From.Value);
        to.WriteGuid(To.Value);
        return new PartitionOperation(OperationKind.CopySettlements, to.WrittenMemory) { IsIdempotent = true };
    }

    /// <summary>Appends the settlements on the leader, and waits for their commit.</summary>
    public async ValueTask<Error> RunAsync(ILeaderPartition partition, LeaderEpoch leadership, UnixMillis now)
    {
        Result<GroupCursor?> found = await partition.InspectAsync(state => state.Cursors.TryGet(From, out GroupCursor? one) ? one : null);
        if (found is not { IsOk: true, Value: { } cursor })
        {
            return found.Error;
        }

        IEnumerable<OffsetRange> settled = cursor
            .Settled.Prepend(new OffsetRange(Offset.Zero, cursor.Start))
            .Where(static range => range.Count > 0);
        PublishReceipt stored = await partition.AppendStateAsync(CursorRecords.Opened(To, cursor.Start, 0, now), leadership);
        foreach (OffsetRange[] ranges in settled.Chunk(MaxRangesPerRecord).TakeWhile(_ => stored.IsOk))
        {
            stored = await partition.AppendStateAsync(CursorRecords.Settled(To, ranges, now), leadership);
        }

        if (stored.IsOk && cursor.Purge is { } purge)
        {
            stored = await partition.AppendStateAsync(CursorRecords.DelayedPurged(To, purge, now), leadership);
        }

        foreach (long[] ids in (cursor.Purge?.Skipped ?? []).Chunk(MaxRangesPerRecord).TakeWhile(_ => stored.IsOk))
        {
            stored = await partition.AppendStateAsync(
                CursorRecords.DelayedSkipped(To, ids.Select(static id => new Offset(id)), now),
                leadership
            );
        }

        return stored.Error;
    }
}
