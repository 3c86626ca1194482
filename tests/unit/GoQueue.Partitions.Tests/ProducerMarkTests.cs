using GoQueue.Core;

namespace GoQueue.Partitions.Tests;

/// <summary>Producers are forgotten by state records, which their leader appends seldom and a partition at rest not at all.</summary>
public sealed class ProducerMarkTests
{
    private const long Idle = 16_000;

    [Fact]
    public void I3_idle_producers_are_forgotten_and_live_ones_stay()
    {
        PartitionState state = new();
        long end = 0;
        for (long now = 0; now <= 100_000; now += 500)
        {
            if (now < 10_000)
            {
                state.Apply(new Batch(1, 0, (int)now / 500, Offset: end++));
            }

            state.Apply(new Batch(2, 0, (int)now / 500, Offset: end++));
            end += state.ApplyMark(now, Idle, end) is null ? 0 : 1;
            Assert.Equal(
                now switch
                {
                    < 9_500 + Idle => 2,
                    > 9_500 + (Idle * 5 / 4) => 1,
                    _ => state.ProducerCount,
                },
                state.ProducerCount
            );
        }

        Assert.Equal(ErrorCode.OutOfOrderSequence, state.Decide(new Batch(2, 0, 5000)).Error.Code);
    }

    [Fact]
    public void A_partition_at_rest_gets_two_marks_and_then_none()
    {
        PartitionState state = new();
        state.Apply(new Batch(1, 0, 0, Offset: 0));
        state.Apply(new Batch(2, 0, 0, Offset: 1));
        List<long> marks = [];
        for (long now = 0; now < 1_000_000; now += 100)
        {
            if (state.ApplyMark(now, Idle, 2 + marks.Count) is not null)
            {
                marks.Add(now);
            }
        }

        Assert.Equal([1000, 17_000], marks);
        Assert.Equal(0, state.ProducerCount);
    }

    [Fact]
    public void Producers_at_work_are_marked_once_in_an_interval()
    {
        PartitionState state = new();
        long end = 0;
        for (int i = 0; i < 10_000; i++)
        {
            state.Apply(new Batch(i % 2, 0, i / 2, Offset: end++));
            end += state.ApplyMark(i * 10, Idle, end) is null ? 0 : 1;
        }

        Assert.Equal(2, state.ProducerCount);
        Assert.InRange(end - 10_000, 90, 100);
    }

    /// <summary>A clock that was far ahead, and was set back, does not stop the marks.</summary>
    [Fact]
    public void A_clock_that_was_wrong_does_not_keep_producers()
    {
        PartitionState state = new();
        state.Apply(new Batch(1, 0, 0, Offset: 0));
        Assert.Null(state.ApplyMark(900_000_000, Idle, 1));
        Assert.NotNull(state.ApplyMark(900_010_000, Idle, 1));
        state.Apply(new Batch(2, 0, 0, Offset: 2));
        long end = 3;
        for (long now = 500_000; now < 500_000 + (2 * Idle); now += 100)
        {
            end += state.ApplyMark(now, Idle, end) is null ? 0 : 1;
        }

        Assert.Equal(0, state.ProducerCount);
        Assert.Equal(5, end);
    }
}
