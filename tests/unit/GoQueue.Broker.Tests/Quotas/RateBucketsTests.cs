using GoQueue.Broker.Quotas;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Tests.Quotas;

/// <summary>Connections that send as fast as they may, on a clock that the test turns.</summary>
public sealed class RateBucketsTests
{
    private const int Mebibyte = 1 << 20;

    private static readonly QuotaSubject Importer = new(QuotaKind.Client, "importer");
    private static readonly QuotaSubject Other = new(QuotaKind.Client, "other");

    private readonly TurnedClock clock = new();
    private readonly RateBuckets buckets;

    public RateBucketsTests() => buckets = new RateBuckets(clock);

    [Theory]
    [InlineData(1 << 10)]
    [InlineData(64 << 10)]
    [InlineData(Mebibyte)]
    public void Three_connections_of_one_client_store_together_what_its_quota_allows(int batch)
    {
        TimeSpan end = TimeSpan.FromSeconds(30);
        PriorityQueue<int, TimeSpan> connections = new([(0, default), (1, default), (2, default)]);
        long[] stored = new long[3];
        bool[] hasWaited = new bool[3];
        while (connections.TryDequeue(out int connection, out TimeSpan at) && at < end)
        {
            clock.Now = at;
            TimeSpan wait = buckets.Take(Importer, QuotaResource.PublishRate, Mebibyte, batch);
            hasWaited[connection] |= wait > TimeSpan.Zero;
            stored[connection] += at + wait <= end ? batch : 0;
            // whoever else there is waits for nobody
            Assert.Equal(TimeSpan.Zero, buckets.Take(Other, QuotaResource.PublishRate, Mebibyte, 10));
            connections.Enqueue(connection, at + wait + TimeSpan.FromTicks(1));
        }

        Assert.InRange(stored.Sum(), 30L * Mebibyte, 33L * Mebibyte);
        Assert.All(hasWaited, Assert.True);
        Assert.All(stored, one => Assert.InRange(one, 9L * Mebibyte, 12L * Mebibyte)); // and share it
    }

    [Fact]
    public void What_would_wait_too_long_is_not_counted()
    {
        // larger than any second's worth, and alone
        Assert.Equal(TimeSpan.Zero, buckets.Take(Importer, QuotaResource.PublishRate, Mebibyte, 61 * Mebibyte));

        TimeSpan wait = buckets.Take(Importer, QuotaResource.PublishRate, Mebibyte, Mebibyte);
        Assert.Equal((TimeSpan.FromSeconds(60), wait), (wait, buckets.Take(Importer, QuotaResource.PublishRate, Mebibyte, Mebibyte)));

        clock.Now = TimeSpan.FromSeconds(55);
        Assert.Equal(TimeSpan.FromSeconds(5), buckets.Take(Importer, QuotaResource.PublishRate, Mebibyte, Mebibyte));
        Assert.Equal(TimeSpan.FromSeconds(6), buckets.Take(Importer, QuotaResource.PublishRate, Mebibyte, Mebibyte));
    }

    [Fact]
    public void What_was_done_already_always_counts_and_the_next_waits()
    {
        Assert.Equal(TimeSpan.FromSeconds(99), buckets.Spend(Importer, QuotaResource.ReadRate, Mebibyte, 100 * Mebibyte));
        Assert.Equal(TimeSpan.FromSeconds(100), buckets.Spend(Importer, QuotaResource.ReadRate, Mebibyte, Mebibyte));
        Assert.Equal(TimeSpan.Zero, buckets.Take(Importer, QuotaResource.PublishRate, Mebibyte, 1)); // each rate by itself

        clock.Now = TimeSpan.FromSeconds(1);
        Assert.Equal(
            (101L * Mebibyte, 1L),
            (buckets.UsedBy(Importer, QuotaResource.ReadRate), buckets.UsedBy(Importer, QuotaResource.PublishRate))
        );
        clock.Now = TimeSpan.FromSeconds(2);
        Assert.Equal(0, buckets.UsedBy(Importer, QuotaResource.ReadRate));
    }

    private sealed class TurnedClock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
