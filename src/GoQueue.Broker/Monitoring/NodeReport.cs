using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Operations;

namespace GoQueue.Broker.Monitoring;

/// <summary>What one node knows about its partitions and consumers (docs/internals/protocols/monitoring-reports.md).</summary>
internal sealed record NodeReport(TopicReport[] Topics, ConsumerReport[] Consumers, IoTotals Io)
{
    /// <summary>Replaces <see cref="Consumers"/> in a report for a periodic sample; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ActiveConsumersReport[]? ActiveConsumers { get; init; }

    /// <summary>The partitions that have a backlog, dead letters or schedules. Null in a report of release 0.3.0 or earlier.</summary>
    public PartitionReport[]? Details { get; init; }

    [JsonIgnore]
    public int PartitionCount => Topics.Sum(static topic => topic.Partitions.Length);

    public byte[] Write() => JsonSerializer.SerializeToUtf8Bytes(this, NodeReportJson.Default.NodeReport);

    /// <summary>Returns null for a malformed report.</summary>
    public static NodeReport? Read(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, NodeReportJson.Default.NodeReport);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <param name="Partitions">The partitions that the node leads.</param>
internal sealed record TopicReport(Guid Id, PartitionStatistics[] Partitions, SubscriptionReport[] Groups);

/// <param name="Partitions">The node's partitions in which the group has a committed offset.</param>
internal sealed record SubscriptionReport(Guid Id, int[] Partitions, long Lag, long InFlight, SettlementTotals Totals);

internal sealed record PartitionReport(
    Guid Topic,
    int Partition,
    BacklogReport[] Backlogs,
    DeadLetterReport[] DeadLetters,
    ScheduleReport[] Schedules
);

internal sealed record BacklogReport(Guid Group, QueueCounts Counts);

/// <param name="Source">The topic in which the messages have failed.</param>
internal sealed record DeadLetterReport(Guid Group, Guid Source, long Messages);

/// <param name="LastSuccess">In Unix milliseconds; -1 if no successful run is known.</param>
internal sealed record ScheduleReport(string Name, bool IsFailing, long LastSuccess);

/// <summary>Byte counts and <see cref="LatencyHistogram"/> buckets since the node started.</summary>
internal sealed record IoTotals(long BytesIn, long BytesOut, long[] PublishLatency, long[] FlushLatency);

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(NodeReport))]
internal sealed partial class NodeReportJson : JsonSerializerContext;
