using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Lanes;

namespace GoQueue.Partitions.Tests;

/// <summary>Where the messages of each priority are, as a fold of the log.</summary>
public sealed class LaneTests
{
    private const int FairnessKeys = RecordBatchLayout.FairnessKeysBit;

    [Fact]
    public void A_log_without_priorities_has_nothing_to_remember()
    {
        PartitionState state = new();
        state.Apply(Of(PriorityLane.Normal, 0, 10));

        Assert.False(state.Lanes.IsUsed);
        Assert.Equal(new Offset(10), state.Lanes.EndOfPlain(Offset.Zero, new Offset(10)));
        Assert.Equal(
            new PartitionState().Snapshot(Offset.Zero).Write().Length,
            Restored(state, 10).Snapshot(new Offset(10)).Write().Length
        );
    }

    /// <summary>
    /// Goal: whoever follows a lane comes past all of its messages, and past few others. Method: random batches against a list of them.
    /// </summary>
    [Theory]
    [InlineData(1, 300)]
    [InlineData(2, 3000)]
    [InlineData(3, 60_000)]
    public void A_lane_is_found_wherever_its_messages_are(int seed, int batches)
    {
        Random random = new(seed);
        PartitionState state = new();
        List<(PriorityLane Lane, long First, int Count, bool HasKeys)> stored = [];
        long end = 0;
        for (int i = 0; i < batches; i++)
        {
            (PriorityLane Lane, long First, int Count, bool HasKeys) batch = (
                (PriorityLane)random.Next(5),
                end,
                random.Next(1, 20),
                random.Next(10) == 0
            );
            state.Apply(Of(batch.Lane, end, batch.Count, batch.HasKeys ? FairnessKeys : 0));
            stored.Add(batch);
            end += batch.Count;
            if (random.Next(batches) < 3)
            {
                state = Restored(state, end);
            }
        }

        for (PriorityLane lane = PriorityLane.Normal; lane <= PriorityLane.Background; lane++)
        {
            Offset at = Offset.Zero;
            foreach ((_, long first, int count, _) in stored.Where(one => one.Lane == lane))
            {
                at = state.Lanes.NextOf(lane, at, new Offset(end));
                Assert.True(at.Value <= first, $"{lane} at {first} was passed over: {at}");
                Assert.True(first - at.Value <= 400 + ((end - first) / 64), $"{lane} at {first} is looked for from {at} on, of {end}");
                at = new Offset(first + count);
            }

            long counted = state.Lanes.Count(lane, Offset.Zero, new Offset(end), static (from, to) => to - from);
            Assert.Equal(stored.Where(one => one.Lane == lane).Sum(one => one.Count), counted, tolerance: LanePart.MaxStretches);
        }

        long plain = stored.TakeWhile(one => one is { Lane: PriorityLane.Normal, HasKeys: false }).Sum(one => one.Count);
        Assert.Equal(new Offset(plain), state.Lanes.EndOfPlain(Offset.Zero, new Offset(end)));
    }

    [Fact]
    public void What_came_before_the_first_priority_counts_as_normal()
    {
        PartitionState state = new();
        PartitionState old = new(); // of a program that knew no lanes: it has folded a high message, and remembers none
        state = Restored(old, 10);
        state.Apply(Of(PriorityLane.Low, 10, 1));

        Assert.Equal(PriorityLane.Normal, state.Lanes.LaneOf(new RecordBatchHeader(Of(PriorityLane.High, 5, 5))));
        Assert.Equal(PriorityLane.Low, state.Lanes.LaneOf(new RecordBatchHeader(Of(PriorityLane.Low, 10, 1))));
        Assert.Equal(Offset.Zero, state.Lanes.NextOf(PriorityLane.Normal, Offset.Zero, new Offset(11)));
        Assert.Equal(new Offset(11), state.Lanes.NextOf(PriorityLane.High, Offset.Zero, new Offset(11)));
    }

    /// <summary>Made from docs/internals/formats/partition-state.md by a separate encoder.</summary>
    [Fact]
    public void The_section_has_the_bytes_of_its_table()
    {
        PartitionState state = new();
        state.Apply(Of(PriorityLane.Normal, 0, 5));
        state.Apply(Of(PriorityLane.High, 5, 2));
        state.Apply(Of(PriorityLane.High, 7, 1));
        state.Apply(Of(PriorityLane.Background, 8, 300, FairnessKeys));
        state.Apply(Of(PriorityLane.Normal, 308, 1));
        byte[] golden = Convert.FromHexString(
            string.Concat(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Golden", "lanes-v1.hex")).Where(char.IsAsciiHexDigit))
        );

        Assert.Equal(golden, state.Snapshot(new Offset(309)).Write().ToArray());
        Assert.Equal(golden, Restored(state, 309).Snapshot(new Offset(309)).Write().ToArray());
    }

    private static PartitionState Restored(PartitionState state, long end)
    {
        Result<PartitionState> restored = PartitionState.ReadSnapshot(state.Snapshot(new Offset(end)).Write().Span, new Offset(end));
        Assert.True(restored.IsOk, restored.Error.ToString());
        return restored.Value;
    }

    private static byte[] Of(PriorityLane lane, long offset, int count, int attributes = 0) =>
        new Batch(-1, -1, -1, count, offset) { Attributes = (short)(attributes | ((int)lane << RecordBatchLayout.LaneShift)) }.Bytes();
}
