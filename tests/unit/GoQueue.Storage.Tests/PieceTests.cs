using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Tests;

/// <summary>Large writes are flushed in pieces while others wait for the disk.</summary>
public sealed class PieceTests
{
    [Theory]
    [InlineData(int.MaxValue, 0)]
    [InlineData(10_240, 0)]
    [InlineData(1024, 4)]
    public void No_more_than_a_piece_is_written_between_two_flushes(int pieceBytes, int flushes)
    {
        VirtualDisk disk = new();
        using PartitionLog log = PartitionLog.Open(disk.Root, Batches.Log, new() { ReserveBytes = 0, TailCacheBytes = 0 }, Batches.Now);
        byte[] first = log.AppendOne();
        log.Flush();
        long before = disk.Flushes;

        log.PieceBytes = pieceBytes;
        byte[] large = log.AppendOne(valueBytes: 4500);

        Assert.InRange(large.Length, 4501, 4999);
        Assert.Equal(flushes, disk.Flushes - before);
        Assert.Equal([first, large], log.ReadAll());
        Assert.True(log.FlushedOffset < log.EndOffset, "a part of a batch is none");
        log.Flush();
        Assert.Equal(flushes + 1, disk.Flushes - before);
    }

    [Fact]
    public void A_disk_that_fails_between_two_pieces_fails_the_log()
    {
        VirtualDisk disk = new();
        using PartitionLog log = PartitionLog.Open(disk.Root, Batches.Log, new() { ReserveBytes = 0 }, Batches.Now);
        log.AppendOne();
        log.Flush();
        log.PieceBytes = 1024;
        disk.FailFlush = disk.Flushes + 2;

        Assert.Throws<FlushFailedException>(() => log.AppendOne(valueBytes: 4500));
        Assert.True(log.IsFailed);
    }
}
