using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Partitions.Tests;

public sealed class SpentRatesTests
{
    [Fact]
    public void A_snapshot_keeps_the_rates_that_have_not_ended_and_the_filter_in_the_documented_layout()
    {
        GroupId group = new(Guid.Empty);
        PartitionState state = new();
        state.ApplyRecord(CursorRecords.Opened(group, Offset.Zero, 0, new UnixMillis(1)), 0);
        state.ApplyRecord(
            CursorRecords.RatesSpent(group, [new(8, new UnixMillis(2)), new(long.MaxValue, new UnixMillis(0x50))], new UnixMillis(1)),
            1
        );
        state.ApplyRecord(CursorRecords.RatesSpent(group, [new(0, new UnixMillis(0x60))], new UnixMillis(3)), 2);
        state.ApplyRecord(CursorRecords.FilterChanged(group, new AppliedFilter(0x11, new Offset(2)), new UnixMillis(3)), 3);

        byte[] snapshot = state.Snapshot(4);

        Assert.Contains(
            $"00000002{0:X16}{0x60:X16}{long.MaxValue:X16}{0x50:X16}{0x11:X16}{2:X16}",
            Convert.ToHexString(snapshot),
            StringComparison.Ordinal
        );
        Assert.Equal(snapshot, PartitionStateExtensions.Restore(snapshot, 4).Snapshot(4));
    }
}
