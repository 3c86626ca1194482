using System.Runtime.InteropServices;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>
/// Indexes the dispatchers that have waiting polls, by the time of their next query and by their topics. Thread-safe. It takes no other
/// lock, so a dispatcher can call it under its own.
/// </summary>
internal sealed class WaitingGroups
{
    /// <summary>The key of the polls that a new topic can affect.</summary>
    private static readonly TopicId AnyTopic = new(Guid.Empty);

    private readonly Lock gate = new();
    private readonly Dictionary<GroupId, Entry> entries = [];
    private readonly Dictionary<TopicId, HashSet<GroupId>> byTopic = [];
    private readonly SortedSet<(TimeSpan At, GroupId Group)> due = [];

    /// <summary>Sorted by group id, for a deterministic simulation.</summary>
    public GroupDispatcher[] All()
    {
        lock (gate)
        {
            return DispatchersOf(entries.Keys);
        }
    }

    /// <summary>Returns when the group is due, or the maximum if it is not.</summary>
    public TimeSpan DueAt(GroupId group)
    {
        lock (gate)
        {
            return entries.GetValueOrDefault(group)?.DueAt ?? TimeSpan.MaxValue;
        }
    }

    /// <summary>Call after the poll has joined its queue, and then call <see cref="Schedule"/>.</summary>
    public void Add(GroupDispatcher dispatcher, IReadOnlyList<TopicPartition> partitions, bool hasPattern)
    {
        lock (gate)
        {
            Entry entry = CollectionsMarshal.GetValueRefOrAddDefault(entries, dispatcher.Group, out _) ??= new Entry();
            entry.Dispatcher = dispatcher;
            for (int i = 0; i < partitions.Count; i++)
            {
                Index(entry, partitions[i].Topic);
            }

            if (hasPattern)
            {
                Index(entry, AnyTopic);
            }
        }
    }

    /// <summary>Makes a waiting group due at the given time, unless it is due earlier.</summary>
    public void Schedule(GroupId group, TimeSpan at)
    {
        lock (gate)
        {
            if (entries.TryGetValue(group, out Entry? entry) && at < entry.DueAt)
            {
                due.Remove((entry.DueAt, group));
                due.Add((at, group));
                entry.DueAt = at;
            }
        }
    }

    /// <summary>Returns the dispatchers that are due, which the caller must schedule again. Drops those without waiting polls.</summary>
    public List<GroupDispatcher> TakeDue(TimeSpan now)
    {
        List<GroupDispatcher> taken = [];
        lock (gate)
        {
            while (due.Count > 0 && due.Min is var first && first.At <= now)
            {
                due.Remove(first);
                Entry entry = entries[first.Group];
                entry.DueAt = TimeSpan.MaxValue;
                if (entry.Dispatcher.Waiting > 0)
                {
                    taken.Add(entry.Dispatcher);
                }
                else
                {
                    Remove(entry);
                }
            }
        }

        return taken;
    }

    /// <summary>Returns the dispatchers whose polls a change of these topics can affect, sorted by group id.</summary>
    public GroupDispatcher[] AffectedBy(IReadOnlyCollection<TopicId> topics)
    {
        lock (gate)
        {
            return DispatchersOf(topics.Append(AnyTopic).SelectMany(topic => byTopic.GetValueOrDefault(topic) ?? []).Distinct());
        }
    }

    private GroupDispatcher[] DispatchersOf(IEnumerable<GroupId> groups) => [.. groups.Order().Select(group => entries[group].Dispatcher)];

    private void Index(Entry entry, TopicId topic)
    {
        if (entry.Topics.Add(topic))
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(byTopic, topic, out _) ??= []).Add(entry.Dispatcher.Group);
        }
    }

    private void Remove(Entry entry)
    {
        entries.Remove(entry.Dispatcher.Group);
        foreach (TopicId topic in entry.Topics)
        {
            if (byTopic[topic].Remove(entry.Dispatcher.Group) && byTopic[topic].Count == 0)
            {
                byTopic.Remove(topic);
            }
        }
    }

    private sealed class Entry
    {
        public GroupDispatcher Dispatcher { get; set; } = null!;

        public HashSet<TopicId> Topics { get; } = [];

        public TimeSpan DueAt { get; set; } = TimeSpan.MaxValue;
    }
}
