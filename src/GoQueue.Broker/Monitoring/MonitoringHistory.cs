using System.Runtime.InteropServices;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>The last hour of samples for the cluster, each topic, and each group in each topic. Thread-safe.</summary>
/// <param name="maxPoints">Beyond this many points of 32 bytes, the histories of topics and groups are shortened.</param>
internal sealed class MonitoringHistory(UnixMillis started, int maxPoints)
{
    public const int Steps = 360;
    public const int StepsPerWindow = ActivityWindow.StepsPerWindow;

    /// <summary>The samples that <see cref="TrendOf"/> needs. They are kept regardless of the point limit.</summary>
    public const int MinSteps = (2 * StepsPerWindow) + 1;

    public static readonly TimeSpan Step = ActivityWindow.Step;
    public static readonly TimeSpan Window = ActivityWindow.Window;

    private const int MinLagGrowth = 10;

    private readonly Lock gate = new();
    private readonly CounterDeltas deltas = new(started);
    private readonly Queue<HistorySample> cluster = new();

    /// <summary>The publish rate of a topic is stored under the default group id.</summary>
    private readonly Dictionary<(GroupId Group, TopicId Topic), TimeSeries> series = [];
    private readonly Dictionary<(GroupId Group, TopicId Topic), QueueProgress> progress = [];
    private int first;
    private int last = -1;

    /// <param name="elapsed">The time since the previous snapshot. Zero records only the baseline of the counters.</param>
    public void Record(ClusterSnapshot snapshot, UnixMillis now, TimeSpan elapsed)
    {
        lock (gate)
        {
            float seconds = (float)elapsed.TotalSeconds;
            Dictionary<TopicId, long> published = deltas.Published(snapshot);
            Dictionary<(GroupId, TopicId), MessageRates> settled = deltas.Settled(snapshot);
            IoSample io = deltas.Io(snapshot, seconds);
            if (elapsed <= TimeSpan.Zero)
            {
                return;
            }

            Dictionary<(GroupId Group, TopicId Topic), (long Lag, MessageRates Rates)> values = new(series.Count);
            foreach ((TopicId topic, long messages) in published)
            {
                values[(default, topic)] = (0, new MessageRates(messages / seconds, 0, 0, 0));
            }

            foreach (GroupStatistics group in snapshot.Groups)
            {
                // The group that is named after a dead-letter topic only tracks redrives.
                foreach (
                    SubscriptionStatistics topic in group.Topics.Where(topic =>
                        topic.Topic.Name != group.Group.Name || !DeadLetterTopic.IsDeadLetterTopic(topic.Topic.Name)
                    )
                )
                {
                    (GroupId, TopicId) key = (group.Group.Id, topic.Topic.Id);
                    long lastKnown = topic.UnavailablePartitions > 0 ? series.GetValueOrDefault(key)?.At(last).Lag ?? 0 : 0;
                    values[key] = (Math.Max(topic.Lag, lastKnown), settled.GetValueOrDefault(key).DividedBy(seconds));
                    (CollectionsMarshal.GetValueRefOrAddDefault(progress, key, out _) ??= new()).Add(
                        topic.Counts,
                        settled.GetValueOrDefault(key),
                        group.Group.IsPaused,
                        group.Group is { Order: GroupOrder.Key, Settings: null or { Rate: null, KeyRate: null } },
                        elapsed
                    );
                }
            }

            (long lag, MessageRates rates) = Append(snapshot.Image, values);
            cluster.Enqueue(new HistorySample(now, lag, rates, io));
            Trim();
        }
    }

    public HistorySample[] OfCluster()
    {
        lock (gate)
        {
            return [.. cluster];
        }
    }

    public HistorySample[] OfTopic(TopicId topic, Func<GroupId, bool> includes)
    {
        lock (gate)
        {
            return Sum(series.Keys.Where(key => key.Topic == topic && (key.Group == default || includes(key.Group))));
        }
    }

    public HistorySample[] OfGroup(GroupId group, Func<TopicId, bool> includes)
    {
        lock (gate)
        {
            return Sum(
                series
                    .Keys.Where(key => key.Group == group && includes(key.Topic))
                    .SelectMany(static key => new[] { key, (default, key.Topic) })
            );
        }
    }

    /// <param name="lag">The current lag, which may be newer than the last sample.</param>
    public LagTrend TrendOf(GroupId group, TopicId topic, long lag)
    {
        lock (gate)
        {
            if (!series.TryGetValue((group, topic), out TimeSeries? consumed))
            {
                return default;
            }

            TimeSeries? published = series.GetValueOrDefault((default, topic));
            (long sampled, long oneWindowAgo, long twoWindowsAgo) = (
                consumed.At(last).Lag,
                consumed.At(last - StepsPerWindow).Lag,
                consumed.At(last - (2 * StepsPerWindow)).Lag
            );
            bool hadBacklog = lag > 0 && oneWindowAgo > 0;
            MessageRates sum = default;
            for (int step = last; step > last - StepsPerWindow; step--)
            {
                sum = sum.Plus(consumed.At(step).Rates).Plus(published?.At(step).Rates ?? default);
                hadBacklog &= consumed.At(step).Lag > 0;
            }

            MessageRates rates = sum.DividedBy(Math.Min(StepsPerWindow, last + 1));
            double significant = Math.Max(MinLagGrowth, rates.Published * Window.TotalSeconds / 10);
            bool isGrowing = Math.Min(sampled - oneWindowAgo, oneWindowAgo - twoWindowsAgo) >= significant;
            QueueProgress? since = progress.GetValueOrDefault((group, topic));
            return new LagTrend(rates, hadBacklog && rates.Acknowledged == 0, hadBacklog && isGrowing)
            {
                HasManyFailures = since?.HasManyFailures ?? false,
                IsFailing = since?.IsFailing ?? false,
                Blocked = since?.Blocked ?? TimeSpan.Zero,
            };
        }
    }

    /// <summary>Appends a step to every series, and returns the totals.</summary>
    private (long Lag, MessageRates Rates) Append(
        MetadataImage image,
        Dictionary<(GroupId Group, TopicId Topic), (long Lag, MessageRates Rates)> values
    )
    {
        last++;
        foreach ((GroupId, TopicId) key in values.Keys.Where(key => !series.ContainsKey(key)))
        {
            series.Add(key, new TimeSeries());
        }

        (long Lag, MessageRates Rates) total = default;
        foreach (((GroupId Group, TopicId Topic) key, TimeSeries one) in series)
        {
            if (!image.TryGetTopic(key.Topic, out _) || (key.Group != default && !image.TryGetGroup(key.Group, out _)))
            {
                series.Remove(key);
                progress.Remove(key);
                continue;
            }

            // An unavailable topic keeps its last known lag.
            (long lag, MessageRates rates) = values.ContainsKey((default, key.Topic))
                ? values.GetValueOrDefault(key)
                : (one.At(last).Lag, default);
            one.Add(last, lag, rates);
            total = (total.Lag + lag, total.Rates.Plus(rates));
        }

        return total;
    }

    private void Trim()
    {
        if (cluster.Count > Steps)
        {
            cluster.Dequeue();
        }

        first = Math.Max(first, last + 1 - Steps);
        while (DropObsoletePoints() > maxPoints && last + 1 - first > MinSteps)
        {
            first = Math.Min(first + StepsPerWindow, last + 1 - MinSteps);
        }
    }

    /// <summary>Returns the number of remaining points.</summary>
    private long DropObsoletePoints()
    {
        long remaining = 0;
        foreach (TimeSeries one in series.Values)
        {
            one.DropBefore(first);
            remaining += one.Count;
        }

        return remaining;
    }

    private HistorySample[] Sum(IEnumerable<(GroupId, TopicId)> keys)
    {
        long[] lags = new long[last + 1 - first];
        MessageRates[] rates = new MessageRates[lags.Length];
        foreach ((GroupId, TopicId) key in keys)
        {
            series.GetValueOrDefault(key)?.AddTo(first, lags, rates);
        }

        return [.. cluster.TakeLast(lags.Length).Select((sample, i) => new HistorySample(sample.Time, lags[i], rates[i]))];
    }
}
