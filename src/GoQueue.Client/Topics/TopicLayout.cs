using System.Text;
using GoQueue.Core;

namespace GoQueue.Client.Topics;

/// <summary>What a producer or consumer needs to know about a topic. Immutable.</summary>
internal sealed class TopicLayout
{
    // Defaults for settings that the server omits.
    private const int DefaultMaxMessageBytes = 1 << 20;
    private const int DefaultMaxAttempts = 3;
    private static readonly TimeSpan DefaultVisibility = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DefaultRetryBackoff = TimeSpan.FromSeconds(1);

    private readonly uint[] firstHashes;
    private readonly int[] partitionsByHash;
    private readonly Dictionary<int, PartitionLeader> leaders = [];
    private readonly Dictionary<int, IReadOnlyList<string>> inSync = [];
    private readonly Dictionary<int, int[]> awaitedAncestors = [];
    private readonly int minInSync;
    private readonly string[] fullNodes = [];

    /// <param name="topic">As a node described it.</param>
    /// <param name="metadataVersion">That node's metadata version.</param>
    /// <param name="fetchedAt">Ticks of the client's clock.</param>
    public TopicLayout(TopicDescription topic, long metadataVersion, long fetchedAt)
    {
        Name = topic.Name;
        Id = topic.Id;
        MetadataVersion = metadataVersion;
        FetchedAt = fetchedAt;
        MaxMessageBytes = topic.Configuration.MaxMessageBytes ?? DefaultMaxMessageBytes;
        IsCompacted = topic.Configuration.Cleanup is TopicCleanup.Compact or TopicCleanup.CompactDelete;
        HasJobHistory = topic.Configuration.JobHistory > TimeSpan.Zero;
        MaxAttempts = topic.Configuration.MaxAttempts ?? DefaultMaxAttempts;
        Visibility = topic.Configuration.Visibility ?? DefaultVisibility;
        RetryBackoff = topic.Configuration.RetryBackoff ?? DefaultRetryBackoff;
        IsBackoffLinear = topic.Configuration.RetryBackoffType == TopicRetryBackoff.Linear;
        Partitioner = topic.Configuration.Partitioner ?? TopicPartitioner.Ranges;
        PartitionDescription[] byHash = [.. topic.Partitions.OrderBy(partition => partition.FirstHash)];
        firstHashes = [.. byHash.Select(partition => partition.FirstHash)];
        partitionsByHash = [.. byHash.Select(partition => partition.Index)];
        Partitions = [.. topic.Partitions.Select(partition => partition.Index).Order()];
        foreach (PartitionDescription partition in topic.Partitions)
        {
            leaders[partition.Index] = new PartitionLeader(partition.Leader, partition.LeaderEpoch);
            inSync[partition.Index] = partition.InSync;
            int[] inherited = partition.Parent is { } parent ? awaitedAncestors.GetValueOrDefault(parent, []) : [];
            awaitedAncestors[partition.Index] = partition.AwaitsParent ? [.. inherited, partition.Parent!.Value] : inherited;
        }

        minInSync = topic.Configuration.MinInSyncReplicas ?? 1;
        Writable = FindWritable();
    }

    private TopicLayout(
        TopicLayout other,
        long metadataVersion,
        long fetchedAt,
        Dictionary<int, PartitionLeader> leaders,
        string[]? fullNodes = null
    )
    {
        Name = other.Name;
        Id = other.Id;
        MaxMessageBytes = other.MaxMessageBytes;
        IsCompacted = other.IsCompacted;
        HasJobHistory = other.HasJobHistory;
        MaxAttempts = other.MaxAttempts;
        Visibility = other.Visibility;
        RetryBackoff = other.RetryBackoff;
        IsBackoffLinear = other.IsBackoffLinear;
        Partitioner = other.Partitioner;
        Partitions = other.Partitions;
        firstHashes = other.firstHashes;
        partitionsByHash = other.partitionsByHash;
        MetadataVersion = metadataVersion;
        FetchedAt = fetchedAt;
        this.leaders = leaders;
        inSync = other.inSync;
        awaitedAncestors = other.awaitedAncestors;
        minInSync = other.minInSync;
        this.fullNodes = fullNodes ?? other.fullNodes;
        Writable = leaders == other.leaders && fullNodes is null ? other.Writable : FindWritable();
    }

    public string Name { get; }

    public string Id { get; }

    /// <summary>The cluster metadata version, which is comparable across nodes.</summary>
    public long MetadataVersion { get; }

    public int MaxMessageBytes { get; }

    /// <summary>Whether the topic is compacted.</summary>
    public bool IsCompacted { get; }

    public bool HasJobHistory { get; }

    /// <summary>The number of failed deliveries before a message is dead-lettered or discarded.</summary>
    public int MaxAttempts { get; }

    /// <summary>The default lease duration (visibility timeout).</summary>
    public TimeSpan Visibility { get; }

    /// <summary>The redelivery delay after a message's first failure.</summary>
    public TimeSpan RetryBackoff { get; }

    /// <summary>Whether the retry backoff grows linearly instead of doubling.</summary>
    public bool IsBackoffLinear { get; }

    private TopicPartitioner Partitioner { get; }

    /// <summary>Ticks of the client's clock.</summary>
    public long FetchedAt { get; }

    /// <summary>Numbers of the partitions, ascending; never empty for a topic that exists.</summary>
    public int[] Partitions { get; }

    /// <summary>The partitions that can commit, ascending, for messages that may go to any of them. All partitions if none can.</summary>
    public int[] Writable { get; }

    /// <summary>Applies the partitioner of a Kafka client. Returns null for hash ranges.</summary>
    public static int? ModuloPartitionOf(TopicPartitioner? partitioner, ReadOnlySpan<byte> key, int partitions) =>
        partitioner switch
        {
            TopicPartitioner.Murmur2 => Murmur2.PartitionOf(key, partitions),
            TopicPartitioner.Crc32 => Crc32.PartitionOf(key, partitions),
            _ => null,
        };

    /// <summary>Draws random ids until one belongs to a writable partition.</summary>
    public string NewMessageId()
    {
        // With one writable partition in N, 16 N draws all miss once in nine million calls.
        const int DrawsPerPartition = 16;
        int draws = Writable.Length == Partitions.Length ? 0 : DrawsPerPartition * Partitions.Length;
        string id = RandomMessageId();
        while (draws-- > 0 && Array.BinarySearch(Writable, PartitionOf(Encoding.UTF8.GetBytes(id))) < 0)
        {
            id = RandomMessageId();
        }

        return id;
    }

    public static string RandomMessageId() => Guid.NewGuid().ToString("N");

    public bool Has(int partition) => Array.BinarySearch(Partitions, partition) >= 0;

    /// <summary>Returns a partition's leader. The node ID is empty if the partition is unknown or leaderless.</summary>
    public PartitionLeader LeaderOf(int partition) => leaders.GetValueOrDefault(partition, new PartitionLeader("", -1));

    /// <summary>Nodes whose replicas are in sync: any of them may be read from. Empty when it is not known.</summary>
    public IReadOnlyList<string> InSyncOf(int partition) => inSync.GetValueOrDefault(partition, []);

    /// <summary>
    /// The partition whose range of key hashes holds this key's, unless the topic places keys as Kafka does. Ranges cover the whole space
    /// without overlap (docs/internals/rules.md Z1).
    /// </summary>
    public int PartitionOf(ReadOnlySpan<byte> key)
    {
        if (ModuloPartitionOf(Partitioner, key, Partitions.Length) is { } index)
        {
            return Partitions[index];
        }

        return PartitionOf(Murmur3.Hash(key));
    }

    /// <summary>
    /// Returns the partition that owned this partition's keys in an earlier layout. With modulo partitioning, all partitions share one
    /// origin.
    /// </summary>
    public int OriginOf(int partition, TopicLayout before) =>
        Partitioner != TopicPartitioner.Ranges ? 0 : before.PartitionOf(firstHashes[Array.IndexOf(partitionsByHash, partition)]);

    /// <summary>Returns a copy with an updated version and fetch time.</summary>
    public TopicLayout Confirmed(long metadataVersion, long fetchedAt) =>
        new(this, Math.Max(MetadataVersion, metadataVersion), fetchedAt, leaders);

    /// <summary>Returns a copy with a new leader for one partition.</summary>
    public TopicLayout With(int partition, PartitionLeader leader) =>
        new(this, MetadataVersion, FetchedAt, new Dictionary<int, PartitionLeader>(leaders) { [partition] = leader });

    /// <summary>Returns a layout in which these nodes have full disks.</summary>
    public TopicLayout WithFull(string[] nodes) =>
        nodes.AsSpan().SequenceEqual(fullNodes) ? this : new(this, MetadataVersion, FetchedAt, leaders, nodes);

    /// <summary>
    /// Merges this layout with <paramref name="known"/>. Nodes may lag, so older metadata is ignored and leader epochs never decrease.
    /// </summary>
    public TopicLayout After(TopicLayout? known)
    {
        if (known is null || (known.Id != Id && MetadataVersion >= known.MetadataVersion))
        {
            return this;
        }

        if (MetadataVersion < known.MetadataVersion)
        {
            return known.Confirmed(known.MetadataVersion, FetchedAt);
        }

        TopicLayout newest = this;
        foreach ((int partition, PartitionLeader leader) in known.leaders)
        {
            if (Has(partition) && leader.Epoch > LeaderOf(partition).Epoch)
            {
                newest = newest.With(partition, leader);
            }
        }

        return newest;
    }

    private int[] FindWritable()
    {
        int[] led = Array.FindAll(Partitions, partition => LeaderOf(partition).Node.Length > 0);
        int[] writable = Array.FindAll(led, partition =>
            IsServed(partition) && HasSpace(partition) && Array.TrueForAll(awaitedAncestors[partition], IsServed)
        );
        return writable.Length > 0 ? writable
            : led.Length > 0 ? led
            : Partitions;

        bool IsServed(int partition) => LeaderOf(partition).Node.Length > 0 && InSyncOf(partition).Count >= minInSync;

        bool HasSpace(int partition) =>
            !fullNodes.Contains(LeaderOf(partition).Node) && InSyncOf(partition).Count(node => !fullNodes.Contains(node)) >= minInSync;
    }

    private int PartitionOf(uint hash)
    {
        int found = Array.BinarySearch(firstHashes, hash);
        return partitionsByHash[found >= 0 ? found : Math.Max(~found - 1, 0)];
    }
}

/// <param name="Node">The node ID; empty if there is no leader.</param>
/// <param name="Epoch">Raised by every change of leader.</param>
internal readonly record struct PartitionLeader(string Node, int Epoch);
