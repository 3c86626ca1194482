using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Metadata.Groups;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Monitoring;

/// <summary>Converts monitoring results to protobuf messages.</summary>
internal static class MonitoringMapping
{
    public static V1.GroupStats ToWire(GroupStatistics group, bool showsDead)
    {
        MessageRates rates = group.Topics.Aggregate(default(MessageRates), static (sum, topic) => sum.Plus(topic.Trend.Rates));
        QueueCounts counts = group.Topics.Aggregate(default(QueueCounts), static (sum, topic) => sum.Plus(topic.Counts));
        V1.GroupStats wire = new()
        {
            Group = group.Group.Name,
            Type = group.Group.Type == GroupType.Shared ? V1.GroupType.Shared : V1.GroupType.Exclusive,
            Activity = group.Activity switch
            {
                ActivityState.Active => V1.GroupActivity.Active,
                ActivityState.Stalled => V1.GroupActivity.Stalled,
                _ => V1.GroupActivity.Idle,
            },
            Paused = group.Group.IsPaused,
            FallingBehind = group.Topics.Any(static topic => topic.Trend.IsFallingBehind),
            ActiveConsumers = group.ActiveConsumers,
            Topics = { group.Topics.Select(static topic => topic.Topic.Name) },
            Lag = group.Topics.Sum(static topic => topic.Lag),
            InFlight = group.Topics.Sum(static topic => topic.InFlight),
            UnavailablePartitions = group.Topics.Sum(static topic => topic.UnavailablePartitions),
            PublishRate = Round(rates.Published),
            AckRate = Round(rates.Acknowledged),
            FailureRate = Round(rates.Failed),
            DeadLetterRate = Round(rates.DeadLettered),
            Ready = counts.Ready,
            Retrying = counts.Retrying,
        };
        if (counts.Ready > 0)
        {
            wire.OldestReadyAgeMs = counts.ReadyAgeMillis;
        }

        if (showsDead)
        {
            wire.Dead = group.Topics.Sum(static topic => topic.Dead);
        }

        return wire;
    }

    public static V1.ConsumerStats ToWire(ConsumerStatistics consumer)
    {
        V1.ConsumerStats wire = new()
        {
            Consumer = consumer.Name,
            Active = consumer.IsActive,
            InFlight = consumer.InFlight,
            AckRate = Round(consumer.AckRate),
            FailureRate = Round(consumer.FailureRate),
        };
        if (consumer.SinceLastPoll is { } age)
        {
            wire.LastPollAgeMs = (long)age.TotalMilliseconds;
        }

        return wire;
    }

    public static V1.PartitionStats ToWire(PartitionStatistics partition) =>
        new()
        {
            Partition = partition.Partition,
            LogStart = partition.Start,
            HighWatermark = partition.End,
            Messages = partition.Messages,
            SizeBytes = partition.SizeBytes,
        };

    public static V1.HistoryPoint ToWire(HistorySample sample) =>
        new()
        {
            TimeMs = sample.Time.Value,
            Lag = sample.Lag,
            PublishRate = Round(sample.Rates.Published),
            AckRate = Round(sample.Rates.Acknowledged),
            FailureRate = Round(sample.Rates.Failed),
            DeadLetterRate = Round(sample.Rates.DeadLettered),
            Io = sample.Io is { } io ? ToWire(io) : null,
        };

    private static V1.IoStats ToWire(IoSample io)
    {
        V1.IoStats wire = new() { BytesInRate = Round(io.BytesIn), BytesOutRate = Round(io.BytesOut) };
        if (io is { PublishP50: { } median, PublishP99: { } tail })
        {
            (wire.PublishP50Ms, wire.PublishP99Ms) = (Round(median.TotalMilliseconds), Round(tail.TotalMilliseconds));
        }

        if (io.FlushP99 is { } flush)
        {
            wire.FsyncP99Ms = Round(flush.TotalMilliseconds);
        }

        return wire;
    }

    private static double Round(double value) => Math.Round(value, 3);
}
