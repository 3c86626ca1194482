using System.Buffers;
using GoQueue.Core;
using GoQueue.Partitions.Backups;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Partitions.Tests;

public sealed class CutRecordsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_settlement_after_the_mark_stays_only_with_a_count_of_losses(bool isLoss)
    {
        GroupId group = new(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));
        UnixMillis now = new(1_700_000_000_000);
        SharedBuffer settled = CursorRecords.Settled(group, [new(Offset.Zero, new Offset(3))], now);
        using SharedBuffer batch = isLoss ? CursorRecords.Join([settled, CursorRecords.Lost(group, 3, now)]) : settled;
        ArrayBufferWriter<byte> copy = new();

        CutRecords.Copy(batch.Span, Offset.Zero, Offset.Zero, copy);

        Assert.Equal(isLoss, copy.WrittenSpan.SequenceEqual(batch.Span));
    }
}
