using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tests.Delivery.Lanes;

/// <summary>Whose turn it is among the lanes.</summary>
public sealed class LaneTurnsTests
{
    private static readonly LaneShares Weighted = new(LaneWeights.Default, PriorityUnit.Bytes);
    private static readonly LaneShares Strict = new(LaneWeights.Strict, PriorityUnit.Bytes);

    /// <summary>
    /// Goal: P3. While lanes have messages, the share of each is that of its weight, give or take one largest message and one quantum of
    /// each lane, over any interval. Method: random weights and sizes, lanes that come and go, and a look at every interval in which the
    /// same lanes had messages.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [Trait("Speed", "Slow")]
    public void P3_the_share_of_a_lane_is_that_of_its_weight(int seed)
    {
        Random random = new(seed);
        LaneScheduler turns = new();
        LaneShares shares = Weighted with { Weights = new LaneWeights(Weight(), Weight(), Weight(), Weight(), Weight()) };
        int largest = random.Next(1, 20_000);
        for (int interval = 0; interval < 200; interval++)
        {
            bool[] hasMessages = [.. Enumerable.Range(0, 5).Select(_ => random.Next(3) > 0)];
            hasMessages[random.Next(5)] = true;
            long[] got = new long[5];
            for (int step = 0; step < 2000; step++)
            {
                PriorityLane lane = turns.Next(hasMessages, shares, TimeSpan.Zero);
                Assert.True(hasMessages[(int)lane]);
                int cost = random.Next(1, largest + 1);
                turns.Spend(lane, cost, TimeSpan.Zero);
                got[(int)lane] += cost;
                AssertFair(shares, hasMessages, got, largest);
            }
        }

        short Weight() => (short)random.Next(1, 101);
    }

    [Theory]
    [InlineData(20, 0)]
    [InlineData(20, 2)]
    [InlineData(1000, 10)]
    [InlineData(1000, 600)]
    public void The_weights_hold_over_a_hundred_small_or_slow_jobs(int size, int seconds)
    {
        LaneScheduler turns = new();
        int[] got = new int[5];
        for (int job = 0; job < 100; job++)
        {
            TimeSpan now = TimeSpan.FromSeconds(job * seconds);
            PriorityLane lane = turns.Next(Only(LaneShares.Order), Weighted, now);
            turns.Spend(lane, size, now);
            got[(int)lane]++;
        }

        Assert.All(LaneShares.Order, lane => Assert.InRange(got[(int)lane] - LaneWeights.Default.Of(lane), -4, 4));
        Assert.DoesNotContain(0, got);
    }

    [Fact]
    public void A_lane_that_has_overspent_does_not_starve()
    {
        LaneScheduler turns = new();
        bool[] hasMessages = Only(PriorityLane.Critical, PriorityLane.Background);
        turns.Spend(PriorityLane.Background, 1 << 20, TimeSpan.Zero);
        int jobs = 0;
        while (turns.Next(hasMessages, Weighted, TimeSpan.FromSeconds(jobs)) == PriorityLane.Critical)
        {
            turns.Spend(PriorityLane.Critical, 100, TimeSpan.FromSeconds(jobs++));
        }

        Assert.Equal(36, jobs); // two turns at 3 of 53
    }

    [Fact]
    public void One_very_large_message_delays_its_lane_only_until_it_has_starved()
    {
        LaneScheduler turns = new();
        bool[] hasMessages = Only(PriorityLane.Critical, PriorityLane.Background);
        turns.Spend(PriorityLane.Critical, 900_000, TimeSpan.Zero);
        int critical = 0;
        for (int second = 0; second < 131; second++)
        {
            PriorityLane lane = turns.Next(hasMessages, Weighted, TimeSpan.FromSeconds(second));
            turns.Spend(lane, 100, TimeSpan.FromSeconds(second));
            critical += lane == PriorityLane.Critical ? 1 : 0;
        }

        Assert.InRange(critical, 90, 100);
    }

    [Fact]
    public void An_urgent_message_that_comes_alone_goes_at_once()
    {
        LaneScheduler turns = new();
        bool[] hasMessages = Only(PriorityLane.Background, PriorityLane.Normal);
        for (int i = 0; i < 1000; i++)
        {
            turns.Spend(turns.Next(hasMessages, Weighted, TimeSpan.Zero), 1000, TimeSpan.Zero);
            if (i % 20 == 0)
            {
                Assert.Equal(
                    PriorityLane.Critical,
                    turns.Next(Only(PriorityLane.Critical, PriorityLane.Background, PriorityLane.Normal), Weighted, TimeSpan.Zero)
                );
                turns.Spend(PriorityLane.Critical, 1000, TimeSpan.Zero);
            }
        }
    }

    [Fact]
    public void The_strict_order_lets_nobody_before_the_most_urgent_but_who_waited_too_long()
    {
        LaneScheduler turns = new();
        bool[] hasMessages = Only(PriorityLane.Critical, PriorityLane.Low);
        TimeSpan now = TimeSpan.Zero;
        for (; now < LaneScheduler.LongestWait; now += TimeSpan.FromSeconds(1))
        {
            Assert.Equal(PriorityLane.Critical, Serve(Strict));
        }

        Assert.Equal(Enumerable.Repeat(PriorityLane.Low, 7), Enumerable.Range(0, 7).Select(_ => Serve(Strict)));
        Assert.Equal(PriorityLane.Critical, Serve(Strict));

        now += LaneScheduler.LongestWait - TimeSpan.FromSeconds(1);
        Assert.Equal(PriorityLane.Critical, Serve(Strict));
        now += TimeSpan.FromSeconds(1);
        Assert.Equal(PriorityLane.Low, Serve(Strict));

        PriorityLane Serve(in LaneShares shares)
        {
            PriorityLane lane = turns.Next(hasMessages, shares, now);
            turns.Spend(lane, 100, now);
            return lane;
        }
    }

    [Fact]
    public void Bursts_of_other_lanes_do_not_starve_a_lane_that_is_polled_slowly()
    {
        LaneScheduler turns = new();
        int[] servedAt = new int[5];
        for (int second = 0; second < 250; second++)
        {
            PriorityLane lane = turns.Next(Only(LaneShares.Order), Strict, TimeSpan.FromSeconds(second));
            turns.Spend(lane, 100, TimeSpan.FromSeconds(second));
            servedAt[(int)lane] = second;

            Assert.InRange(second - servedAt.Min(), 0, 35); // the five lanes may become due together
        }
    }

    private static void AssertFair(in LaneShares shares, bool[] hasMessages, long[] got, long largest)
    {
        long total = got.Sum();
        long weights = 0;
        long slack = 0;
        for (int lane = 0; lane < 5; lane++)
        {
            weights += hasMessages[lane] ? shares.Weights.Of((PriorityLane)lane) : 0;
            slack += hasMessages[lane] ? largest + shares.QuantumOf((PriorityLane)lane) : 0;
        }

        for (int lane = 0; lane < 5; lane++)
        {
            double due = hasMessages[lane] ? (double)total * shares.Weights.Of((PriorityLane)lane) / weights : 0;
            if (Math.Abs(got[lane] - due) > slack)
            {
                Assert.Fail($"lane {(PriorityLane)lane} got {got[lane]} of {total} bytes, its share is {due:0}, the bound {slack}");
            }
        }
    }

    private static bool[] Only(params PriorityLane[] lanes) =>
        [.. Enumerable.Range(0, 5).Select(lane => lanes.Contains((PriorityLane)lane))];
}
