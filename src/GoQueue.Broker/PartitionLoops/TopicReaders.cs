using System.Runtime.CompilerServices;
using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Finds the groups that read a partition, with their positions. Used only on the partition loop.</summary>
internal sealed class TopicReaders(TopicPartition partition, IMetadataLog metadata, TimeProvider time)
{
    /// <summary>How long a cursor of an unknown group counts. A declaration opens cursors before this node learns of the group.</summary>
    private static readonly TimeSpan UnknownGroupGrace = TimeSpan.FromMinutes(5);

    /// <summary>The declared groups of each list of groups, shared by all partitions.</summary>
    private static readonly ConditionalWeakTable<IReadOnlyList<GroupImage>, GroupImage[]> Declared = [];

    private readonly HashSet<GroupId> recognized = []; // if such a group becomes unknown, it was deleted
    private Dictionary<GroupId, long>? unknownSince;

    /// <summary>
    /// Returns the groups that have an offset in the partition or are declared with its topic, in the order of their ids.
    /// </summary>
    public List<TopicReader> Find(PartitionState state, Offset end)
    {
        MetadataImage image = metadata.Image;
        string topic = image.TryGetTopic(partition.Topic, out TopicImage? known) ? known.Name : string.Empty;
        SortedDictionary<GroupId, GroupCursor> positions = [];
        foreach (
            GroupImage group in Declared
                .GetValue(image.Groups, static all => [.. all.Where(static one => one.Settings is not null)])
                .Where(group => group.Declares(topic))
        )
        {
            positions[group.Id] = GroupCursor.At(Offset.Zero);
        }

        foreach ((GroupId id, GroupCursor cursor) in image.Offsets.CursorsIn(partition, state, end))
        {
            positions[id] = cursor;
        }

        List<TopicReader> readers = [];
        Dictionary<GroupId, long>? unknown = null;
        recognized.IntersectWith(positions.Keys);
        foreach ((GroupId id, GroupCursor cursor) in positions)
        {
            if (image.TryGetGroup(id, out GroupImage? group))
            {
                readers.Add(new TopicReader(group, cursor, group.Declares(topic)));
                recognized.Add(id);
            }

            if (recognized.Contains(id))
            {
                continue;
            }

            long since = unknownSince?.GetValueOrDefault(id, time.GetTimestamp()) ?? time.GetTimestamp();
            (unknown ??= []).Add(id, since);
            if (time.GetElapsedTime(since) < UnknownGroupGrace)
            {
                readers.Add(new TopicReader(null, cursor, IsDeclared: false));
            }
        }

        unknownSince = unknown;
        return readers;
    }
}

/// <summary>A group that reads a partition.</summary>
/// <param name="Group">Null if this node does not know the group yet.</param>
/// <param name="IsDeclared">Whether the group is declared with the partition's topic.</param>
internal readonly record struct TopicReader(GroupImage? Group, GroupCursor Cursor, bool IsDeclared);
