using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>What a leader that takes over makes of the log.</summary>
public sealed class GroupPositionTests
{
    private static readonly GroupId Group = new(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));

    /// <summary>The clock of the next leader may show any time. A message that was to rest for 10 s rests for at most 10 s more.</summary>
    [Theory]
    [InlineData(-3600, 10)]
    [InlineData(0, 10)]
    [InlineData(4, 6)]
    [InlineData(3600, 0)]
    public void What_has_failed_rests_no_longer_than_it_was_told_to(int secondsLater, int rest)
    {
        UnixMillis then = Batches.Time;
        PartitionState state = new();
        Apply(state, CursorRecords.Opened(Group, Offset.Zero, 0, then), 0);
        Apply(
            state,
            CursorRecords.Failed(
                Group,
                [new FailedMessages(new Offset(1), new Offset(3), 1, UnixMillis.None)],
                new UnixMillis(then.Value + 10_000),
                then
            ),
            5
        );
        Assert.True(state.Cursors.TryGet(Group, out GroupCursor? cursor));

        GroupLeases leases = GroupPosition.Load(
            cursor,
            cursor.Settled,
            [],
            TimeSpan.FromHours(1),
            new UnixMillis(then.Value + (secondsLater * 1000L)),
            isOrdered: false
        );

        Assert.Equal(TimeSpan.FromHours(1) + TimeSpan.FromSeconds(rest), leases.NextEvent);
    }

    /// <summary>Of a compacted log: what is missing is told apart from messages and from state records.</summary>
    [Fact]
    public void Offsets_that_hold_nothing_any_more_are_holes()
    {
        SharedBuffer[] batches =
        [
            At(2, Batches.Of("c", "d")),
            At(4, CursorRecords.Opened(Group, Offset.Zero, 0, Batches.Time)),
            At(7, Batches.Of("h")),
        ];
        List<OffsetRange> messages = [];
        List<OffsetRange> holes = [];

        MessageOffsets.AddTo(
            messages,
            [.. batches.Select(batch => new BufferSlice(batch, 0, batch.Length))],
            new Offset(1),
            new Offset(10),
            holes
        );

        Assert.Equal([Range(2, 4), Range(7, 8)], messages);
        Assert.Equal([Range(1, 2), Range(5, 7), Range(8, 10)], holes);
    }

    private static OffsetRange Range(long first, long end) => new(new Offset(first), new Offset(end));

    private static void Apply(PartitionState state, SharedBuffer record, long offset)
    {
        using SharedBuffer batch = At(offset, record);
        state.Apply(batch.Span);
    }

    private static SharedBuffer At(long offset, SharedBuffer batch)
    {
        RecordBatchHeader.Stamp(batch.Span, new Offset(offset), new LeaderEpoch(1));
        return batch;
    }
}
