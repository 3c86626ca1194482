using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Topics;

/// <summary>The metadata of one topic. Immutable; a change creates a copy that shares the unchanged parts.</summary>
public sealed class TopicImage
{
    private readonly PartitionList partitions = PartitionList.From([]);
    private KeyRanges? ranges;
    private NodeList? hosts;

    public required TopicId Id { get; init; }

    public required string Name { get; init; }

    public required TopicSettings Settings { get; init; }

    /// <summary>The partitions, numbered consecutively from 0. Their key ranges cover the hash space without overlap.</summary>
    public required IReadOnlyList<PartitionImage> Partitions
    {
        get => partitions;
        init => partitions = PartitionList.From(value);
    }

    /// <summary>
    /// The image version of the last change to the settings or partition count. Such changes use it as their expected version.
    /// </summary>
    public required long Version { get; init; }

    /// <summary>The image version of the last change of anything here, leaders and ISRs included; at least <see cref="Version"/>.</summary>
    public long LastChange { get; init; }

    /// <summary>
    /// The image version since which the flush mode has been <see cref="TopicFlushMode.Flush"/>: 0 if since creation, -1 in any other mode.
    /// A broker that registered after this version has fsynced everything that it acknowledged (docs/adr/0009).
    /// </summary>
    public long FlushedSince { get; init; }

    public required UnixMillis Created { get; init; }

    public Creator Creator { get; init; } = Creator.None;

    /// <summary>All nodes with a replica, sorted by node id. Built lazily and shared until the replicas change.</summary>
    public NodeList Hosts
    {
        get
        {
            hosts ??= NodeList.From(new SortedSet<NodeId>(partitions.SelectMany(partition => partition.Replicas)));
            return hosts;
        }
    }

    /// <summary>Returns a key's partition, by hash range or by the partitioner of a Kafka client.</summary>
    public PartitionIndex PartitionOf(ReadOnlySpan<byte> key)
    {
        if (Settings.Partitioner != Partitioner.Ranges)
        {
            return PartitionAmong(partitions.Count, key);
        }

        ranges ??= KeyRanges.Of(partitions);
        return ranges.Find(Murmur3.Hash(key));
    }

    /// <summary>Returns the partition that a key had when the topic had that many. Not for <see cref="Partitioner.Ranges"/>.</summary>
    public PartitionIndex PartitionAmong(int count, ReadOnlySpan<byte> key) =>
        new(Settings.Partitioner == Partitioner.Crc32 ? Crc32.PartitionOf(key, count) : Murmur2.PartitionOf(key, count));

    /// <summary>
    /// Returns the partition for a request that has a number instead of a key. When partitions are added, the number stays or moves as a
    /// key would, so that a retry can find the original.
    /// </summary>
    public PartitionIndex PartitionOf(int number)
    {
        int first = partitions[^1].Origin is null
            ? partitions.Count
            : partitions.TakeWhile(static partition => partition.Origin is null).Count();
        int at = number % first;
        if (first == partitions.Count || Settings.Partitioner != Partitioner.Ranges)
        {
            return new PartitionIndex(number % partitions.Count);
        }

        // Pick a hash from the partition's original range.
        HashRange whole = partitions[at].Keys;
        HashSet<int> parts = [at];
        for (int i = first; i < partitions.Count; i++)
        {
            if (parts.Contains(partitions[i].Origin!.Value.Parent.Value))
            {
                parts.Add(i);
                whole = new HashRange(Math.Min(whole.First, partitions[i].Keys.First), Math.Max(whole.Last, partitions[i].Keys.Last));
            }
        }

        ranges ??= KeyRanges.Of(partitions);
        return ranges.Find((uint)(whole.First + (Murmur3.Hash(BitConverter.GetBytes(number)) % ((ulong)whole.Last - whole.First + 1))));
    }

    /// <summary>Returns a copy with the given name.</summary>
    internal TopicImage Renamed(string name, long version, Creator? creator = null) =>
        new()
        {
            Id = Id,
            Name = name,
            Settings = Settings,
            Partitions = partitions,
            Version = version,
            LastChange = version,
            FlushedSince = FlushedSince,
            Created = Created,
            Creator = creator ?? Creator,
            ranges = ranges,
            hosts = hosts,
        };

    /// <summary>Returns a copy with the unverified replicas that a snapshot stores apart from the topic.</summary>
    internal TopicImage WithStored(IReadOnlyList<PartitionImage> stored) =>
        new()
        {
            Id = Id,
            Name = Name,
            Settings = Settings,
            Partitions = partitions.With(stored),
            Version = Version,
            LastChange = LastChange,
            FlushedSince = FlushedSince,
            Created = Created,
            Creator = Creator,
        };

    internal TopicVersion Change() => new(LastChange, Id);

    internal TopicImage With(TopicSettings settings, long version) =>
        new()
        {
            Id = Id,
            Name = Name,
            Settings = settings,
            Partitions = settings.MinInSyncReplicas == Settings.MinInSyncReplicas ? partitions : WithoutEligibleLeaders(),
            Version = version,
            LastChange = version,
            FlushedSince =
                settings.FlushMode != TopicFlushMode.Flush ? -1
                : Settings.FlushMode == TopicFlushMode.Flush ? FlushedSince
                : version,
            Created = Created,
            Creator = Creator,
            ranges = ranges,
            hosts = hosts,
        };

    /// <summary>Returns a copy with updated partitions. The partition count and key ranges must not change.</summary>
    internal TopicImage With(IReadOnlyList<PartitionImage> changed, long version)
    {
        bool sameHosts = true;
        foreach (PartitionImage partition in changed)
        {
            PartitionImage before = partitions[partition.Index.Value];
            Invariant.Check(before.Keys == partition.Keys, "a key range moves only when partitions are added");
            Invariant.Check(
                partition.PartitionEpoch > before.PartitionEpoch,
                "M2: a partition epoch never goes back",
                before.PartitionEpoch.Value + 1L,
                partition.PartitionEpoch.Value
            );
            Invariant.Check(
                partition.LeaderEpoch >= before.LeaderEpoch,
                "M2: a leader epoch never goes back",
                before.LeaderEpoch.Value,
                partition.LeaderEpoch.Value
            );
            Invariant.Check(
                partition.Leader == before.Leader || partition.LeaderEpoch > before.LeaderEpoch,
                "M1: a leader epoch has one leader"
            );
            sameHosts &= before.Replicas.Equals(partition.Replicas);
        }

        return new TopicImage
        {
            Id = Id,
            Name = Name,
            Settings = Settings,
            Partitions = partitions.With(changed),
            Version = Version,
            LastChange = version,
            FlushedSince = FlushedSince,
            Created = Created,
            Creator = Creator,
            ranges = ranges,
            hosts = sameHosts ? hosts : null,
        };
    }

    /// <summary>Returns a copy with a new key layout, in which existing ranges may be narrower and new partitions follow them.</summary>
    internal TopicImage WithLayout(IReadOnlyList<PartitionImage> layout, long version) =>
        new()
        {
            Id = Id,
            Name = Name,
            Settings = Settings,
            Partitions = layout,
            Version = version,
            LastChange = version,
            FlushedSince = FlushedSince,
            Created = Created,
            Creator = Creator,
        };

    /// <summary>Clears all ELRs, because they were computed with the previous minimum ISR size (L4).</summary>
    private PartitionList WithoutEligibleLeaders()
    {
        List<PartitionImage> changed = [];
        foreach (PartitionImage partition in partitions)
        {
            if (partition.EligibleLeaders.Count > 0)
            {
                changed.Add(
                    partition with
                    {
                        EligibleLeaders = NodeList.Empty,
                        Unverified = partition.Unverified.Without(partition.EligibleLeaders),
                        PartitionEpoch = partition.PartitionEpoch.Next,
                    }
                );
            }
        }

        return partitions.With(changed);
    }
}
