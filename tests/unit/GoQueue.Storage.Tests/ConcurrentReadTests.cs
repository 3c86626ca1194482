using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Tests;

/// <summary>Repeats each read path while another thread appends and rolls.</summary>
public sealed class ConcurrentReadTests
{
    [Fact]
    public Task A_lookup_by_time_finds_the_last_record_and_no_later_one() =>
        WhileAppendingAsync(log =>
        {
            Offset end = log.EndOffset;
            Assert.Equal(end.Value - 1, ValueOf(log.OffsetForTime(new(Batches.Now.Value + end.Value - 1), end)).Value);
            Assert.Equal(Offset.None, ValueOf(log.OffsetForTime(new(Batches.Now.Value + 1_000_000), log.EndOffset)));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(4096)]
    public Task A_read_returns_the_last_record(int tailCacheBytes) =>
        WhileAppendingAsync(
            log =>
            {
                Offset last = new(log.EndOffset.Value - 1);
                LogRead read = log.Read(last, log.EndOffset, 1);
                Assert.Null(read.Error);
                BufferSlice slice = Assert.Single(read.Slices);
                Assert.Equal(last, Batches.BaseOffset(Batches.Split(slice.Span)[0]));
                slice.Buffer.Release();
            },
            tailCacheBytes
        );

    [Fact]
    public Task A_scrub_finds_no_corruption()
    {
        long now = Batches.Now.Value;
        return WhileAppendingAsync(log =>
        {
            if (log.NextToScrub(new(now), TimeSpan.FromMilliseconds(1)) is { } position)
            {
                Assert.False(log.Scrub(position, 1 << 20, new(now)).IsDamaged);
            }
            else
            {
                now++;
            }
        });
    }

    [Fact]
    public async Task A_segment_can_be_shipped_as_soon_as_it_is_sealed()
    {
        Offset next = Offset.Zero;
        await WhileAppendingAsync(log =>
        {
            if (log.CountSealedFrom(next) > 0)
            {
                SealedSegment segment = ValueOf(log.DescribeSealed(next));
                using SharedBuffer bytes = ValueOf(log.ReadSealed(segment, 0, 1 << 20));
                Assert.Equal(segment.EndOffset - next, Batches.Split(bytes.Span).Count);
                next = segment.EndOffset;
            }
        });

        Assert.NotEqual(Offset.Zero, next);
    }

    private static T ValueOf<T>(Result<T> result)
    {
        Assert.True(result.IsOk, result.Error.Detail);
        return result.Value;
    }

    private static async Task WhileAppendingAsync(Action<PartitionLog> read, int tailCacheBytes = 0)
    {
        PartitionLogOptions options = new() { SegmentBytes = 64 << 10, TailCacheBytes = tailCacheBytes };
        using PartitionLog log = PartitionLog.Open(new VirtualDisk().Root, Batches.Log, options, Batches.Now);
        log.AppendOne();
        Task appending = Task.Factory.StartNew(Append, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            while (!appending.IsCompleted)
            {
                read(log);
            }
        }
        finally
        {
            await appending;
        }

        read(log);
        Assert.True(log.SegmentCount > 1);

        void Append()
        {
            for (int i = 1; i <= 10_000; i++)
            {
                log.AppendOne();
                if (i % 100 == 0)
                {
                    log.Flush();
                }
            }
        }
    }
}
