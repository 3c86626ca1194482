using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Policies;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>What is leased, waits or is settled, against the clock of the test.</summary>
public sealed class GroupLeasesTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    /// <summary>Found by simulation groups-25: a lane that came to the settled range later delivered it again.</summary>
    [Fact]
    public void What_was_settled_before_a_takeover_stays_known_when_the_scan_has_passed_it()
    {
        OffsetRange settled = new(new Offset(1), new Offset(3));
        GroupLeases leases = new(Offset.Zero, 0, [settled]);

        leases.PassTo(new Offset(1));

        Assert.Equal(new Offset(3), leases.Next);
        Assert.Equal(settled, leases.SettledFrom(new Offset(1)));
    }

    [Fact]
    public void Q4_a_receipt_is_good_for_one_delivery()
    {
        int counted = 0;
        GroupLeases leases = new(Offset.Zero, 0, [])
        {
            Counts = { Counted = (consumer, change) => counted += consumer == "a" ? change : 0 },
        };
        leases.Add(7, Run(0, 10), "a", Soon);

        Assert.Equal(Run(3, 2) with { History = new DeliveryAttempts(1, 0) }, leases.Take(7, new Offset(3), 2, TimeSpan.Zero).Value);
        Assert.Equal(ErrorCode.UnknownReceipt, leases.Take(7, new Offset(3), 2, TimeSpan.Zero).Error.Code);
        Assert.Equal(ErrorCode.UnknownReceipt, leases.Take(7, new Offset(2), 2, TimeSpan.Zero).Error.Code);
        Assert.Equal(ErrorCode.UnknownReceipt, leases.Take(8, new Offset(0), 1, TimeSpan.Zero).Error.Code);
        Assert.Equal((8, 8), (leases.InFlight, counted));
        Assert.True(leases.Take(7, new Offset(5), 5, TimeSpan.Zero).IsOk);
        Assert.True(leases.Take(7, new Offset(0), 3, TimeSpan.Zero).IsOk);
        Assert.Equal((0, 0), (leases.InFlight, counted));
    }

    [Fact]
    public void Q4_a_late_receipt_is_told_that_its_lease_is_over()
    {
        GroupLeases leases = new(Offset.Zero, 0, []);
        leases.Add(7, Run(0, 2), "a", Soon);
        Assert.False(leases.TryExpire(Soon - TimeSpan.FromTicks(1), out _));
        Assert.Equal(ErrorCode.LeaseExpired, leases.Take(7, new Offset(0), 1, Soon).Error.Code);

        Assert.True(leases.TryExpire(Soon, out Lease? expired));
        Assert.Equal((new Offset(0), 2), (expired!.First, expired.Count));
        Assert.Equal(ErrorCode.LeaseExpired, leases.Take(7, new Offset(0), 1, Soon).Error.Code);
        Assert.False(leases.TryExpire(Soon, out _));
    }

    /// <summary>
    /// Who has a partition of his own commits an offset, and with it everything before it: so nothing may come out of order because of when
    /// it was given back.
    /// </summary>
    [Fact]
    public void What_waits_comes_lowest_first_whenever_it_came_back()
    {
        GroupLeases leases = new(new Offset(20), 0, []);
        leases.Wait(Run(5, 2), Soon);
        leases.GiveBack(Run(10, 2));
        leases.Wait(Run(12, 2), Soon / 2);
        leases.Wait(Run(0, 1), Soon + Soon);

        Assert.True(leases.TryTakeWaiting(Soon, 1, out MessageRun first));
        leases.GiveBack(Run(7, 3));
        List<Offset> then = [];
        while (leases.TryTakeWaiting(Soon, 10, out MessageRun run))
        {
            then.Add(run.First);
        }

        Assert.Equal(new Offset(5), first.First);
        Assert.Equal([new Offset(6), new Offset(7), new Offset(10), new Offset(12)], then);
        Assert.Equal(Soon + Soon, leases.NextEvent);
    }

    [Fact]
    public void A_renewed_lease_lasts_longer_and_is_no_new_delivery()
    {
        GroupLeases leases = new(Offset.Zero, 0, []);
        leases.Add(7, Run(0, 3), "a", Soon);
        MessageRun taken = leases.Take(7, new Offset(1), 1, TimeSpan.Zero).Value;
        leases.Renew(7, taken, "a", Soon + Soon);

        List<Offset> expired = [];
        while (leases.TryExpire(Soon, out Lease? lease))
        {
            expired.Add(lease!.First);
        }

        Assert.Equal([new Offset(0), new Offset(2)], expired.Order());
        Assert.Equal(new DeliveryAttempts(1, 0), leases.Take(7, new Offset(1), 1, Soon).Value.History);
    }

    [Fact]
    public void What_waits_is_delivered_again_when_it_is_due_and_the_oldest_first()
    {
        GroupLeases leases = new(new Offset(10), 0, []);
        leases.Wait(Run(5, 4), TimeSpan.Zero);
        leases.Wait(Run(2, 1), TimeSpan.Zero);
        leases.Wait(Run(1, 1), Soon);

        Assert.Equal(TimeSpan.Zero, leases.NextEvent);
        Assert.True(leases.TryTakeWaiting(TimeSpan.Zero, 3, out MessageRun first));
        Assert.Equal(Run(2, 1), first);
        Assert.True(leases.TryTakeWaiting(TimeSpan.Zero, 3, out MessageRun second));
        Assert.Equal(Run(5, 3), second);
        Assert.True(leases.TryTakeWaiting(TimeSpan.Zero, 3, out MessageRun rest));
        Assert.Equal(Run(8, 1), rest);
        Assert.False(leases.TryTakeWaiting(TimeSpan.Zero, 3, out _));
        Assert.Equal(Soon, leases.NextEvent);
    }

    [Fact]
    public void Settled_ranges_ahead_are_passed_over()
    {
        GroupLeases leases = new(
            new Offset(4),
            0,
            [new OffsetRange(new Offset(4), new Offset(6)), new OffsetRange(new Offset(8), new Offset(9))]
        );
        Assert.Equal(new Offset(6), leases.Next);
        Assert.Equal(new OffsetRange(new Offset(8), new Offset(9)), leases.SettledFrom(leases.Next));
        leases.PassTo(new Offset(8));
        Assert.Equal(new Offset(9), leases.Next);
        Assert.Null(leases.SettledFrom(leases.Next));
    }

    [Fact]
    public void A_commit_by_offset_settles_what_is_leased_or_waits_below_it()
    {
        GroupLeases leases = new(new Offset(10), 0, []);
        leases.Add(1, Run(0, 4), "a", TimeSpan.MaxValue);
        leases.Add(2, Run(4, 4), "a", TimeSpan.MaxValue);
        leases.Wait(Run(8, 2), TimeSpan.Zero);
        leases.SettleBelow(new Offset(9));

        Assert.Equal(0, leases.InFlight);
        Assert.True(leases.TryTakeWaiting(TimeSpan.Zero, 10, out MessageRun left));
        Assert.Equal(Run(9, 1), left);
        leases.SettleBelow(new Offset(20));
        Assert.Equal(new Offset(20), leases.Next);
    }

    /// <summary>A poll had taken them and was reading their bytes when the commit came.</summary>
    [Fact]
    public void O5_what_comes_back_from_below_a_commit_is_not_delivered_again()
    {
        GroupLeases leases = new(new Offset(10), 3, []);
        leases.GiveBack(Run(0, 10));
        Assert.True(leases.TryTakeWaiting(TimeSpan.Zero, 10, out MessageRun taken));

        leases.SettleBelow(new Offset(7));
        leases.GiveBack(taken with { Count = 4 });
        leases.GiveBack(taken with { First = new Offset(4), Count = 6 });

        Assert.True(leases.TryTakeWaiting(TimeSpan.Zero, 10, out MessageRun left));
        Assert.Equal(Run(7, 3), left);
        Assert.False(leases.HasWaiting(TimeSpan.Zero));
    }

    [Fact]
    public void A_newer_assignment_gets_what_the_one_before_it_had_leased()
    {
        GroupLeases leases = new(new Offset(10), 3, []);
        leases.Add(1, Run(0, 4), "a", TimeSpan.MaxValue);
        Assert.Equal([Run(0, 4) with { History = new DeliveryAttempts(1, 0) }], leases.Reassign(5));
        Assert.Equal(5, leases.Epoch);
        Assert.Equal(ErrorCode.LeaseExpired, leases.Take(1, new Offset(0), 1, TimeSpan.Zero).Error.Code);
    }

    /// <summary>Random steps against a table with one row for each message.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Every_message_is_in_one_state_at_a_time(int seed)
    {
        Random random = new(seed);
        GroupLeases leases = new(Offset.Zero, 0, []);
        Dictionary<long, (long Delivery, TimeSpan Until)> leased = [];
        HashSet<long> settled = [];
        HashSet<long> waits = [];
        TimeSpan now = TimeSpan.Zero;
        long next = 0;
        for (long delivery = 1; delivery < 3000; delivery++)
        {
            now += TimeSpan.FromMilliseconds(random.Next(20));
            while (leases.TryExpire(now, out Lease? lease))
            {
                for (long offset = lease!.First.Value; offset < lease.End.Value; offset++)
                {
                    Assert.True(
                        leased.Remove(offset, out (long Delivery, TimeSpan Until) was) && was.Delivery == lease.Delivery && was.Until <= now
                    );
                    waits.Add(offset);
                }

                leases.Wait(new MessageRun(lease.First, lease.Count, lease.History), now);
            }

            Assert.DoesNotContain(leased, one => one.Value.Until <= now);
            TimeSpan until = now + TimeSpan.FromMilliseconds(random.Next(1, 200));
            if (random.Next(2) == 0)
            {
                int count = random.Next(1, 20);
                leases.Add(delivery, Run(next, count), "a", until);
                leases.PassTo(new Offset(next + count));
                for (int i = 0; i < count; i++)
                {
                    leased.Add(next++, (delivery, until));
                }
            }
            else if (leases.TryTakeWaiting(now, 5, out MessageRun run))
            {
                leases.Add(delivery, run, "b", until);
                for (long offset = run.First.Value; offset < run.End.Value; offset++)
                {
                    Assert.True(waits.Remove(offset));
                    leased.Add(offset, (delivery, until));
                }
            }

            if (leased.Count > 0)
            {
                (long offset, (long Delivery, TimeSpan Until) of) = leased.ElementAt(random.Next(leased.Count));
                Assert.True(leases.Take(of.Delivery, new Offset(offset), 1, now).IsOk);
                Assert.False(leases.Take(of.Delivery, new Offset(offset), 1, now).IsOk);
                leased.Remove(offset);
                settled.Add(offset);
            }

            Assert.Equal(leased.Count, leases.InFlight);
            Assert.Equal(next, leased.Count + settled.Count + waits.Count);
        }
    }

    private static MessageRun Run(long first, int count) => new(new Offset(first), count, default);
}
