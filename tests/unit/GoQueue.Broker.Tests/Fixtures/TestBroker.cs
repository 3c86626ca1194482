using System.Diagnostics.Metrics;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Composition;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Journaling;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Registration;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Tiering;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Tracing;
using GoQueue.Broker.Transactions;
using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;
using GoQueue.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>
/// A broker with its real metadata log over a virtual disk. Disposing it is a clean stop; leaving it out and crashing the disk is not.
/// </summary>
internal sealed class TestBroker : IAsyncDisposable
{
    private readonly TestMeters meters = new();
    private readonly BrokerMetrics metrics;
    private readonly TurnThreads metadataLoop = new("metadata", 1);
    private readonly IMetadataLog metadata;
    private readonly BrokerNode node;
    private readonly MemoryBudget memory;
    private static int ids; // shared, so that a restarted broker reuses no id

    private TestBroker(
        VirtualDisk disk,
        Func<BrokerOptions, BrokerOptions>? configure,
        MemoryBudget memory,
        DateTimeOffset? now,
        IObjectStore? store,
        BackupOptions? backup,
        ILogger logger,
        bool hasQuorum
    )
    {
        Time.SetUtcNow(now ?? Time.Start);
        this.memory = memory;
        Disk = disk;
        metrics = new BrokerMetrics(meters);
        VirtualLogDirectory root = disk.Root;
        QuorumMember self = new(new NodeId("n1"), new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), "localhost", 7000);
        RaftEnvironment environment = new()
        {
            Node = self.Node,
            Incarnation = self.Incarnation,
            Loop = metadataLoop,
            Background = metadataLoop,
            Time = Time,
            Peers = null,
            Seed = 1,
            Logger = NullLogger.Instance,
            Meters = null,
        };
        metadata = RaftMetadataLog.Open(root.Subdirectory("metadata"), new Genesis("test", [self], []), new RaftOptions(), environment);
        root.Sync();
        Quorum = new CutMetadata(metadata);
        if (hasQuorum)
        {
            Agreed.UseLocalClock();
        }

        // on a clock that stands still
        BrokerOptions options = new()
        {
            JournalMode = JournalMode.On, // with Auto, the write path would depend on timing
            Journal = new JournalOptions { MaxBytes = 4 << 20 }, // the virtual disk is in memory
            Node = new NodeId("n1"),
            Groups = new GroupOptions { QuietBeforeJoin = TimeSpan.Zero },
        };
        node = BrokerNode
            .OpenAsync(
                configure?.Invoke(options) ?? options,
                BrokerSide() with
                {
                    ObjectStore = store,
                    Backup = backup,
                    Logger = logger,
                    Quorum = hasQuorum ? Quorum : null,
                },
                root,
                metadata
            )
            .GetAwaiter()
            .GetResult();
    }

    public VirtualDisk Disk { get; }

    /// <summary>Only a broker that was opened with a quorum uses it.</summary>
    public CutMetadata Quorum { get; }

    public TestClock Time { get; } = new();

    public SkewedClock SystemClock => field ??= new(Time);

    public AgreedTime Agreed { get; } = new();

    public bool IsMachineBusy { get; set; }

    /// <summary>The free space that the disk reserve sees; null disables the reserve.</summary>
    public long? FreeBytes { get; set; }

    /// <summary>Has a reserve of 1 MiB.</summary>
    public DiskSpace Space => field ??= new DiskSpace(() => FreeBytes ?? long.MaxValue, () => FreeBytes is null ? 0 : 1 << 20);

    public HeldScheduler Turns { get; } = new();

    /// <summary>Openings and closings of partitions.</summary>
    public HeldScheduler Openings { get; } = new();

    /// <summary>Reads from the disk.</summary>
    public HeldScheduler Reads { get; } = new();

    public IMetadataLog Metadata => metadata;

    public BrokerApi Api => node.Api;

    public LeaderServices Leader => node.Services.Leader;

    public TieredStorage Tiering => node.Services.Tiering!;

    public BrokerMetrics Metrics => metrics;

    public ClusterMonitor Monitor => node.Services.Monitor;

    /// <summary>Whether a meter belongs to this broker and not to another test.</summary>
    public bool Owns(Meter meter) => meter.Scope == meters;

    public ITopicRequests Topics => node.Api.Topics;

    public IDeletedTopicRequests DeletedTopics => node.Api.DeletedTopics;

    public IPartitionRequests Partitions => node.Api.Partitions;

    public IProducerRequests Producers => node.Api.Producers;

    public IGroupRequests Groups => node.Api.Groups;

    public IGroupAdminRequests GroupAdmin => node.Api.GroupAdmin;

    public IPurgeRequests Purges => node.Api.Purges;

    /// <summary>The same over partitions that answer otherwise.</summary>
    public IGroupRequests GroupsOver(Func<IPartitionRoutes, IPartitionRoutes> change) =>
        new GroupRequests(
            node.Services.Membership,
            change(node.Api.Routes),
            Leader.Positions,
            Leader.Dispatch,
            Leader.DeliveryServices,
            Leader.GroupTopics,
            metadata
        );

    public IRedriveRequests Redrives => node.Api.Redrives;

    /// <summary>Works on redrives until it is cancelled.</summary>
    public Task RedriveAsync(CancellationToken stopping) => node.RedriveAsync(static _ => { }, stopping);

    public Task RedriveAsync(Func<Redrive, Error?> authorize, CancellationToken stopping) =>
        node.RedriveAsync(static _ => { }, authorize, stopping);

    public IDelayedRequests Delayed => node.Api.Delayed;

    public IPartitionRoutes Routes => node.Services.Leader.Routes;

    public IScheduleRequests Schedules => node.Api.Schedules;

    public ISchemaRequests Schemas => node.Api.Schemas;

    public ITraceRequests Traces => node.Api.Traces;

    public PartitionLoop LoopOf(TopicPartition partition) => node.Replicas.Single(replica => replica.Partition == partition);

    /// <summary>As a transaction that its coordinator knows of: registered in the present leadership.</summary>
    public async Task<PublishReceipt> PublishRegisteredAsync(TopicPartition partition, SharedBuffer batch)
    {
        PartitionLoop loop = LoopOf(partition);
        return await loop.Publish(batch, Acks.All, loop.LeadingEpoch);
    }

    /// <summary>Publishes as a redrive does, so the batch may be targeted at one group.</summary>
    public async Task<PublishReceipt> PublishRedrivenAsync(TopicPartition partition, SharedBuffer batch) =>
        await LoopOf(partition).Publish(batch, Acks.All, isRepublished: true);

    public ITransactionRequests Transactions => node.Api.Transactions;

    public ILocalReplicas LocalReplicas => node.Api.LocalReplicas;

    /// <summary>For tests that aim a disk fault at a segment.</summary>
    public static BrokerOptions WithoutJournal(BrokerOptions options) => options with { JournalMode = JournalMode.Off };

    public static TestBroker OpenWithFrequentMaintenance() =>
        Open(configure: static options => options with { MaintenanceInterval = TimeSpan.FromSeconds(1) });

    public static TestBroker Open(
        VirtualDisk? disk = null,
        Func<BrokerOptions, BrokerOptions>? configure = null,
        MemoryBudget? memory = null,
        DateTimeOffset? now = null,
        IObjectStore? store = null,
        BackupOptions? backup = null,
        ILogger? logger = null,
        bool hasQuorum = false
    ) =>
        new(
            disk ?? new VirtualDisk(),
            configure,
            memory ?? MemoryBudget.Unlimited,
            now,
            store,
            backup,
            logger ?? NullLogger.Instance,
            hasQuorum
        );

    /// <summary>The first partition of a fresh topic.</summary>
    public async Task<TopicPartition> CreateAsync(string name, TopicSettingsPatch? settings = null, int partitions = 1)
    {
        Result<TopicImage> created = await Topics.CreateAsync(
            new CreateTopic(name, partitions, settings ?? TopicSettingsPatch.Nothing),
            CancellationToken.None
        );
        Assert.True(created.IsOk, created.Error.ToString());
        return new TopicPartition(created.Value.Id, new PartitionIndex(0));
    }

    public async Task<PublishReceipt> PublishAsync(TopicPartition partition, SharedBuffer batch, Acks acks = Acks.All) =>
        await Partitions.PublishAsync(new PublishRequest(partition, batch, acks));

    /// <summary>
    /// Has the partition on a volume of its own that is full, until <see cref="VirtualDisk.FullVolume"/> is null again: not even a small
    /// message fits what its log had taken before.
    /// </summary>
    public async Task FillAsync(TopicPartition partition)
    {
        Disk.FullVolume = partition.ToString();
        foreach (int size in (int[])[256 << 10, 16 << 10, 1 << 10, 1])
        {
            while ((await PublishAsync(partition, Batches.Of(new string('x', size)))).IsOk)
            {
                // more
            }
        }
    }

    public async Task<PartitionOffsets> OffsetsAsync(TopicPartition partition) =>
        (await Partitions.OffsetsAsync(partition, CancellationToken.None)).Value;

    public async Task<List<string>> ReadAllAsync(TopicPartition partition, long from = 0)
    {
        List<string> records = [];
        Offset next = new(from);
        while (true)
        {
            using FetchResult result = await Partitions.FetchAsync(
                new FetchRequest(partition, next, 1 << 20, TimeSpan.Zero),
                CancellationToken.None
            );
            Assert.True(result.IsOk, result.Error.ToString());
            if (result.Slices.Count == 0)
            {
                return records;
            }

            records.AddRange(Batches.Read(result.Slices));
            next = result.NextOffset;
        }
    }

    /// <summary>Does something that may have to wait for a moment, with a clock that goes on meanwhile.</summary>
    public async Task WhileTimePassesAsync(Func<Task> work)
    {
        Task running = Task.Run(work);
        await Eventually.TrueAsync(
            () =>
            {
                Time.Advance(running.IsCompleted ? TimeSpan.Zero : TimeSpan.FromMilliseconds(20));
                return running.IsCompleted;
            },
            "it is done"
        );
        await running;
    }

    /// <summary>Advances the clock, and waits until the expired messages are queued. An earlier poll can receive other messages.</summary>
    public Task ExpireLeasesAsync(TimeSpan elapsed)
    {
        Time.Advance(elapsed);
        return Eventually.TrueAsync(
            () =>
            {
                Leader.Deliveries.Sweep(id => LoopOf(id).LeadingEpoch);
                return !Leader.Deliveries.IsExpiring;
            },
            "the leases expire"
        );
    }

    /// <summary>A stop that has no time left, before <see cref="DisposeAsync"/>.</summary>
    public Task CloseInAHurryAsync() => node.CloseAsync(new CancellationToken(canceled: true));

    public async ValueTask DisposeAsync()
    {
        await node.CloseAsync();
        await metadata.DisposeAsync();
        metadataLoop.Dispose();
        metrics.Dispose();
        meters.Dispose();
    }

    public BrokerEnvironment BrokerSide() =>
        new()
        {
            Committers = Turns,
            Readers = Reads,
            Openers = Openings,
            Time = SystemClock,
            Agreed = Agreed,
            IsMachineBusy = () => IsMachineBusy,
            NewId = () => new Guid(Interlocked.Increment(ref ids), 0, 0, 0, 0, 0, 0, 0, 0, 0, 1),
            Logger = NullLogger.Instance,
            Metrics = metrics,
            Memory = memory,
            Disk = Space,
        };

    private sealed class TestMeters : IMeterFactory
    {
        private readonly List<Meter> meters = [];

        public Meter Create(MeterOptions options)
        {
            options.Scope = this;
            Meter meter = new(options);
            meters.Add(meter);
            return meter;
        }

        public void Dispose() => meters.ForEach(meter => meter.Dispose());
    }
}
