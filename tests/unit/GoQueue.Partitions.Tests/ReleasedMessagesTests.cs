using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Partitions.Tests;

public sealed class ReleasedMessagesTests
{
    private static readonly UnixMillis Now = new(1000);
    private static readonly GroupId Billing = new(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));
    private static readonly GroupId Late = new(new Guid(2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));

    [Fact]
    public void A_replica_keeps_what_a_deciding_group_has_not_settled()
    {
        PartitionState state = AfterRelease();

        Assert.Equal([Range(1, 4), Range(5, 10)], state.Cursors.Released.Offsets.Ranges);
    }

    [Fact]
    public void A_late_group_finds_only_the_kept_messages_also_in_a_snapshot()
    {
        PartitionState state = AfterRelease();
        PartitionState restored = PartitionStateExtensions.Restore(state.Snapshot(13), 13);

        foreach (PartitionState one in (PartitionState[])[state, restored])
        {
            one.ApplyRecord(CursorRecords.Opened(Late, Offset.Zero, 0, Now), 13);
            Assert.True(one.Cursors.TryGet(Late, out GroupCursor? cursor));
            Assert.Equal([Range(0, 1), Range(4, 5)], one.Cursors.FindUnsettled(cursor, Range(0, 14)));
            Assert.Equal(2, one.Cursors.CountUnsettled(cursor, Offset.Zero, new Offset(14)));
        }

        Assert.Equal(state.Snapshot(14), restored.Snapshot(14));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_snapshot_keeps_the_offset_below_which_losses_are_counted(bool hasRelease)
    {
        PartitionState state = hasRelease ? AfterRelease() : new();
        state.ApplyRecord(CursorRecords.Opened(Late, Offset.Zero, 0, Now), 13);
        state.ApplyRecord(CursorRecords.Lost(Late, 2, Now, new Offset(5)), 14);
        state.ApplyRecord(CursorRecords.Lost(Late, 1, Now), 15);

        Assert.True(PartitionStateExtensions.Restore(state.Snapshot(16), 16).Cursors.TryGet(Late, out GroupCursor? cursor));
        Assert.Equal((3, 5), (cursor.Lost, cursor.CountedBelow.Value));
    }

    [Fact]
    public void An_offset_between_released_ranges_of_a_merged_range_stays_approximate()
    {
        HiddenOffsets hidden = new();
        Assert.True(hidden.TryRestore(Offset.Zero, new Offset(20), 10));

        for (int release = 0; release < 2; release++)
        {
            hidden.Cover([Range(0, 5), Range(6, 7), Range(8, 19)]);

            Assert.All((long[])[5, 7], offset => Assert.True(hidden.IsApproximate(new Offset(offset))));
            Assert.Equal([1, 1, 2], new[] { Range(5, 6), Range(7, 8), Range(0, 20) }.Select(hidden.CountMessages));
        }
    }

    /// <summary>The offsets 0 to 9 are messages. The leader wrongly releases the pending offsets 0 and 4 too.</summary>
    private static PartitionState AfterRelease()
    {
        PartitionState state = new();
        state.ApplyRecord(CursorRecords.Opened(Billing, Offset.Zero, 0, Now), 10);
        state.ApplyRecord(CursorRecords.Settled(Billing, [Range(1, 4), Range(5, 10)], Now), 11);
        state.ApplyRecord(Assert.Single(ReleasedMessages.Records(Offset.Zero, [Billing], OffsetSet.Of(Range(0, 10)), Now)), 12);
        return state;
    }

    private static OffsetRange Range(long first, long end) => new(new Offset(first), new Offset(end));
}
