using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata;

namespace GoQueue.Broker.Delivery.Activity;

/// <summary>Counts the polls that this node receives and the settlements in the partitions that it leads. Thread-safe.</summary>
internal sealed class ActivityRegistry(TimeProvider time)
{
    /// <summary>Further consumers are served but not tracked until a sweep makes room.</summary>
    public const int MaxConsumers = 20_000;

    private const int MaxNameLength = 256;

    private static readonly IComparer<(GroupId Group, string Name)> ByGroup = Comparer<(GroupId Group, string Name)>.Create(
        static (left, right) => left.Group == right.Group ? string.CompareOrdinal(left.Name, right.Name) : left.Group.CompareTo(right.Group)
    );

    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<(GroupId Group, string Name), ConsumerActivity> consumers = new();
    private readonly ConcurrentDictionary<(GroupId Group, TopicId Topic), SettlementCounters> subscriptions = new();
    private ImmutableSortedSet<(GroupId Group, string Name)> names = ImmutableSortedSet.Create(ByGroup);
    private int consumerCount;

    public IEnumerable<KeyValuePair<(GroupId Group, TopicId Topic), SettlementCounters>> Subscriptions => subscriptions;

    private TimeSpan Now => time.GetElapsedTime(0);

    public SettlementCounters CountersOf(GroupId group, TopicId topic) =>
        subscriptions.GetOrAdd((group, topic), static _ => new SettlementCounters());

    public SettlementTotals TotalsOf(GroupId group, TopicId topic) => subscriptions.GetValueOrDefault((group, topic))?.Totals ?? default;

    /// <summary>Returns null if the registry is full.</summary>
    public ConsumerActivity? ConsumerOf(GroupId group, string name)
    {
        (GroupId Group, string Name) key = (group, Truncate(name));
        if (consumers.TryGetValue(key, out ConsumerActivity? known) || Volatile.Read(ref consumerCount) >= MaxConsumers)
        {
            return known;
        }

        if (consumers.TryAdd(key, new ConsumerActivity(Now) { NameHash = KeyId.Of(Encoding.UTF8.GetBytes(key.Name)) }))
        {
            Interlocked.Increment(ref consumerCount);
            ImmutableInterlocked.Update(ref names, static (all, added) => all.Add(added), key);
        }

        return consumers.GetValueOrDefault(key);
    }

    /// <summary>The consumer counts as polling until the result is disposed.</summary>
    public PollScope BeginPoll(GroupId group, string name)
    {
        ConsumerActivity? consumer = ConsumerOf(group, name);
        consumer?.BeginPoll();
        return new PollScope(consumer, this);
    }

    /// <summary>Describes the tracked consumers and all lease holders.</summary>
    public ConsumerReport[] Report(IEnumerable<KeyValuePair<(GroupId Group, string Consumer), int>> leases, HashSet<GroupId>? groups)
    {
        TimeSpan now = Now;
        ILookup<(GroupId Group, string Name), int> inFlight = leases
            .Where(one => groups?.Contains(one.Key.Group) is not false)
            .ToLookup(static one => (one.Key.Group, Truncate(one.Key.Consumer)), static one => one.Value);
        ConsumerActivity untracked = new(now);
        return
        [
            .. (groups?.SelectMany(ConsumersOf) ?? names)
                .Union(inFlight.Select(static one => one.Key))
                .Select(key => new ConsumerReport(
                    key.Group.Value,
                    consumers.GetValueOrDefault(key, untracked).Describe(key.Name, inFlight[key].Sum(), now)
                )),
        ];
    }

    /// <summary>Lists the active consumers without describing them.</summary>
    public ActiveConsumersReport[] ReportActive()
    {
        TimeSpan now = Now;
        Dictionary<GroupId, ArrayBufferWriter<byte>> groups = [];
        foreach ((GroupId Group, string Name) key in names)
        {
            if (!consumers.TryGetValue(key, out ConsumerActivity? consumer) || !consumer.IsActiveAt(now))
            {
                continue;
            }

            if (!groups.TryGetValue(key.Group, out ArrayBufferWriter<byte>? hashes))
            {
                groups.Add(key.Group, hashes = new());
            }

            hashes.WriteInt64(consumer.NameHash);
        }

        return [.. groups.Select(static group => new ActiveConsumersReport(group.Key.Value, group.Value.WrittenSpan.ToArray()))];
    }

    /// <summary>Drops silent consumers, and deleted groups and topics. Call once per sampling interval.</summary>
    public void Sweep(MetadataImage image)
    {
        TimeSpan now = Now;
        TimeSpan retention = Volatile.Read(ref consumerCount) > MaxConsumers / 2 ? ActivityWindow.Window : Retention;
        foreach (((GroupId Group, string Name) key, ConsumerActivity consumer) in consumers)
        {
            consumer.Checkpoint(now);
            if ((consumer.SilenceAt(now) > retention || !image.TryGetGroup(key.Group, out _)) && consumers.TryRemove(key, out _))
            {
                Interlocked.Decrement(ref consumerCount);
                Unindex(key);
            }
        }

        foreach ((GroupId Group, TopicId Topic) key in subscriptions.Keys)
        {
            if (!image.TryGetGroup(key.Group, out _) || !image.TryGetTopic(key.Topic, out _))
            {
                subscriptions.TryRemove(key, out _);
            }
        }
    }

    /// <summary>The consumer may have returned since its removal.</summary>
    private void Unindex((GroupId Group, string Name) key)
    {
        ImmutableInterlocked.Update(ref names, static (all, removed) => all.Remove(removed), key);
        if (consumers.ContainsKey(key))
        {
            ImmutableInterlocked.Update(ref names, static (all, added) => all.Add(added), key);
        }
    }

    private IEnumerable<(GroupId Group, string Name)> ConsumersOf(GroupId group)
    {
        ImmutableSortedSet<(GroupId Group, string Name)> all = names;
        int at = all.IndexOf((group, string.Empty));
        for (int i = at >= 0 ? at : ~at; i < all.Count && all[i].Group == group; i++)
        {
            yield return all[i];
        }
    }

    private static string Truncate(string name) =>
        name.Length <= MaxNameLength ? name : name[..(char.IsLowSurrogate(name[MaxNameLength]) ? MaxNameLength - 1 : MaxNameLength)];

    internal readonly struct PollScope(ConsumerActivity? consumer, ActivityRegistry registry) : IDisposable
    {
        public void Dispose() => consumer?.EndPoll(registry.Now);
    }
}
