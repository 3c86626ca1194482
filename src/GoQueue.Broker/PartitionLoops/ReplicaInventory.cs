using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Keeps the <see cref="InventoryFile"/> current, and tells each log what it held before the restart. A log that has lost its directory,
/// its first segments or its end then counts as corrupt (storage rule 14).
/// </summary>
internal sealed class ReplicaInventory
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Bounds the write rate, because the file has a row for every replica.</summary>
    private const int RowsPerInterval = 1000;

    /// <summary>The default comparer of a pair uses reflection.</summary>
    private static readonly EqualityComparer<KeyValuePair<TopicPartition, InventoryEntry>> SameRow = EqualityComparer<
        KeyValuePair<TopicPartition, InventoryEntry>
    >.Create(static (one, other) => one.Key == other.Key && one.Value == other.Value);

    private readonly ILogDirectory data;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly NodeId self;
    private readonly ConcurrentDictionary<TopicPartition, InventoryEntry> unopened;
    private readonly ConcurrentQueue<Func<Task>> deferred = new();
    private readonly bool isLost;
    private readonly Lock gate = new();
    private SortedDictionary<TopicPartition, InventoryEntry> stored;
    private long comparedAt = -1; // the metadata version at which the file was last found up to date
    private Task storing = Task.CompletedTask;

    /// <summary>Reads the inventory. Call it before any partition directory is created.</summary>
    public ReplicaInventory(NodeId self, ILogDirectory data, ILogDirectory partitions, BrokerEnvironment environment, IMetadataLog metadata)
    {
        this.self = self;
        this.data = data;
        this.environment = environment;
        this.metadata = metadata;
        SortedDictionary<TopicPartition, InventoryEntry>? loaded = InventoryFile.TryLoad(data);
        if (loaded is null && data.Exists(InventoryFile.FileName))
        {
            DiskLog.FileDamaged(environment.Logger, $"{data.Path}/{InventoryFile.FileName}");
        }

        isLost = loaded is null && metadata.Image.Level >= FeatureLevel.Inventories && metadata.Image.TryGetBroker(self, out _);
        stored = loaded ?? [];
        unopened = new ConcurrentDictionary<TopicPartition, InventoryEntry>(stored);
        foreach (TopicPartition missing in stored.Keys.Where(id => IsAssigned(metadata.Image, id) && !partitions.Exists(id.ToString())))
        {
            DiskLog.DirectoryMissing(environment.Logger, $"{partitions.Path}/{missing}");
        }
    }

    /// <summary>Adds what the log held before the restart, unless this process has opened the log before. Thread-safe.</summary>
    public PartitionLoopOptions AddTo(PartitionLoopOptions options, TopicPartition partition) =>
        unopened.TryGetValue(partition, out InventoryEntry entry) ? options with { Inventory = entry }
        : isLost ? options with { IsInventoryLost = true }
        : options;

    /// <summary>Returns what a log holds now.</summary>
    public static InventoryEntry EntryOf(PartitionLoop loop)
    {
        // A missing start stays recorded until the replica is rebuilt, or until it leads and has reported the loss.
        Offset start = loop.LostAtOpen is { } lost && loop.LeadingEpoch == LeaderEpoch.None ? lost.First : loop.FirstKept;
        return new InventoryEntry(
            Offset.Min(start, loop.FirstKept),
            Offset.Max(Offset.Zero, Offset.Min(loop.Status.HighWatermark, loop.FlushedOffset))
        );
    }

    /// <summary>Call when the log has been opened. Thread-safe.</summary>
    public void Forget(TopicPartition partition) => unopened.TryRemove(partition, out _);

    /// <summary>Runs until cancelled. A change in the set of replicas is stored within a second.</summary>
    public async Task RunAsync(PartitionTable table, CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(Interval, environment.LoopTimers);
        int changes = -1;
        int skipped = 0;
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                if (table.Changes != changes || ++skipped >= table.Count / RowsPerInterval)
                {
                    changes = table.Changes;
                    skipped = 0;
                    await StoreAsync(table);
                }

                for (int left = deferred.Count; left > 0 && deferred.TryDequeue(out Func<Task>? remove); left--)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    await remove();
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    /// <summary>Writes the file if it is out of date. Thread-safe.</summary>
    public Task StoreAsync(PartitionTable table) => Enqueue(table, null);

    /// <summary>Call before the files of a closed replica are removed, so that they do not count as missing after a crash.</summary>
    public Task RemoveAsync(PartitionTable table, TopicPartition partition)
    {
        Forget(partition);
        return Enqueue(table, partition);
    }

    /// <summary>Runs a removal after the next periodic write, unless the file is small enough to write for each removal.</summary>
    public bool TryDefer(PartitionTable table, Func<Task> remove)
    {
        bool isLarge = table.Count >= RowsPerInterval;
        if (isLarge)
        {
            deferred.Enqueue(remove);
        }

        return isLarge;
    }

    private Task Enqueue(PartitionTable table, TopicPartition? onlyIfListed)
    {
        lock (gate)
        {
            return storing = StoreAfterAsync(storing, table, onlyIfListed);
        }
    }

    private async Task StoreAfterAsync(Task earlier, PartitionTable table, TopicPartition? onlyIfListed)
    {
        await earlier;
        MetadataImage image = metadata.Image;
        if (image.Level < FeatureLevel.Inventories || (onlyIfListed is { } removed && !stored.ContainsKey(removed)))
        {
            return;
        }

        if (
            image.Version == comparedAt
            && unopened.IsEmpty
            && table.InOrder().Select(static loop => KeyValuePair.Create(loop.Partition, EntryOf(loop))).SequenceEqual(stored, SameRow)
        )
        {
            return;
        }

        // Until the metadata is current, a replica that it does not list may still be assigned here.
        bool isCurrent = table.IsRegisteredIn(image);
        SortedDictionary<TopicPartition, InventoryEntry> current = [];
        foreach ((TopicPartition id, InventoryEntry entry) in unopened)
        {
            if (!isCurrent || IsAssigned(image, id) || image.DeletedTopics.Contains(id.Topic))
            {
                current[id] = entry;
            }
            else
            {
                Forget(id);
            }
        }

        // One write omits all replicas that are about to be removed.
        foreach (PartitionLoop loop in table.InOrder().Where(loop => IsAssigned(image, loop.Partition)))
        {
            current[loop.Partition] = EntryOf(loop);
        }

        if (current.SequenceEqual(stored, SameRow))
        {
            comparedAt = image.Version;
            return;
        }

        try
        {
            await (environment.Openers ?? environment.Readers).RunAsync(() =>
            {
                // A replica in the inventory must have its lists.
                foreach (PartitionLoop loop in table.InOrder())
                {
                    loop.ListPendingFiles();
                }

                InventoryFile.Store(data, current);
                return true;
            });
            stored = current;
        }
        catch (Exception failure)
        {
            DiskLog.InventoryNotWritten(environment.Logger, failure);
        }
    }

    private bool IsAssigned(MetadataImage image, TopicPartition id) =>
        image.TryGetPartition(id, out PartitionImage? partition) && partition.Replicas.Contains(self);
}
