using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Tiering;

/// <summary>One broker with a tiered topic that has 1 KiB segments, no local retention and, by default, no cache.</summary>
internal sealed class TieredTopic : IAsyncDisposable
{
    public const string Name = "orders";

    public static readonly TopicSettingsPatch Settings = new()
    {
        Tiered = true,
        LocalRetentionMillis = 0,
        RetryBackoffMillis = 0,
    };

    private readonly long cacheBytes;

    private TieredTopic(long cacheBytes)
    {
        this.cacheBytes = cacheBytes;
        Broker = TestBroker.Open(configure: Configure, store: Store);
    }

    public ScriptedStore Store { get; } = new();

    public TestBroker Broker { get; private set; }

    public TopicPartition Partition { get; private set; }

    public PartitionLoop Loop => Broker.LoopOf(Partition);

    public static async Task<TieredTopic> CreateAsync(TopicSettingsPatch? settings = null, long cacheBytes = 0)
    {
        TieredTopic topic = new(cacheBytes);
        topic.Partition = await topic.Broker.CreateAsync(Name, settings ?? Settings);
        return topic;
    }

    /// <summary>Publishes messages that fill one segment each, and returns them as <c>offset=value</c>.</summary>
    public async Task<List<string>> FillAsync(int segments)
    {
        List<string> published = [];
        for (int i = 0; i < segments; i++)
        {
            string value = $"{i}".PadRight(900, '.');
            published.Add($"{await PublishAsync(Batches.Of(value))}={value}");
        }

        return published;
    }

    public async Task<Offset> PublishAsync(SharedBuffer batch)
    {
        PublishReceipt receipt = await Broker.PublishAsync(Partition, batch);
        Assert.True(receipt.IsOk, receipt.Error.ToString());
        return receipt.BaseOffset;
    }

    /// <summary>Waits until everything below the current last stable offset is only in the store.</summary>
    public Task EvictAsync()
    {
        Offset end = Loop.StableEnd;
        return UntilAsync(() => Loop.FirstKept >= end, "the segments are evicted");
    }

    public Task UntilAsync(Func<bool> condition, string what) =>
        Eventually.TrueAsync(
            () =>
            {
                bool holds = condition();
                Broker.Time.Advance(TimeSpan.FromSeconds(holds ? 0 : 1));
                return holds;
            },
            what
        );

    public async Task<FetchResult> FetchAsync(long from, LeaderEpoch? last = null) =>
        await Broker.Partitions.FetchAsync(
            new FetchRequest(Partition, new Offset(from), 1 << 20, TimeSpan.Zero) { LastEpoch = last },
            default
        );

    public async Task RestartAsync(bool hasStore = true)
    {
        VirtualDisk disk = Broker.Disk;
        await Broker.DisposeAsync();
        Broker = TestBroker.Open(disk, Configure, now: Broker.Time.GetUtcNow(), store: hasStore ? Store : null);
    }

    public ValueTask DisposeAsync() => Broker.DisposeAsync();

    private BrokerOptions Configure(BrokerOptions options) =>
        options with
        {
            MaxSegmentBytes = 1024,
            MaintenanceInterval = TimeSpan.FromSeconds(1),
            Tiering = new TieringOptions
            {
                CacheBytes = cacheBytes,
                UploadBytesPerSecond = 0,
                DeleteDelay = TimeSpan.FromSeconds(5),
            },
        };
}
