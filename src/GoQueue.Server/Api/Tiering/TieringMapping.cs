using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.ObjectStores;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tiering;

/// <summary>Converts tiering results to their protobuf messages.</summary>
internal static class TieringMapping
{
    public static V1.TieredPartition ToWire(string topic, PartitionIndex partition, NodeId leader, PartitionTierStatus status)
    {
        V1.TieringUsage usage = new()
        {
            TieredBytes = status.TieredBytes,
            LocalBytes = status.LocalBytes,
            PendingBytes = status.PendingBytes,
            UploadLagMs = (long)status.Lag.TotalMilliseconds,
        };
        if (status.Failure is { } failure)
        {
            usage.Failure = failure;
        }

        return new()
        {
            Topic = topic,
            Partition = partition.Value,
            Leader = leader.Value,
            LogStart = status.LogStart.Value,
            LocalStart = Offset.Max(status.LogStart, status.LocalStart).Value,
            TieredEnd = status.TieredEnd.Value,
            LogEnd = status.LogEnd.Value,
            Usage = usage,
        };
    }

    public static V1.TieredTopic Sum(TopicImage topic, IEnumerable<V1.TieredPartition> partitions)
    {
        V1.TieringUsage total = new();
        int unavailable = topic.Partitions.Count;
        foreach (V1.TieringUsage usage in partitions.Select(static partition => partition.Usage))
        {
            unavailable--;
            total.TieredBytes += usage.TieredBytes;
            total.LocalBytes += usage.LocalBytes;
            total.PendingBytes += usage.PendingBytes;
            total.UploadLagMs = Math.Max(total.UploadLagMs, usage.UploadLagMs);
            if (usage.HasFailure)
            {
                total.Failure = usage.Failure;
            }
        }

        return new()
        {
            Topic = topic.Name,
            Partitions = topic.Partitions.Count,
            UnavailablePartitions = unavailable,
            Usage = total,
        };
    }

    public static V1.TieringCheckStep ToWire(NodeId node, ProbeStep step)
    {
        V1.TieringCheckStep wire = new()
        {
            Node = node.Value,
            Step = step.Name,
            DurationMs = (long)step.Duration.TotalMilliseconds,
        };
        if (step.Problem is { } problem)
        {
            wire.Problem = problem;
        }

        return wire;
    }

    public static V1.VerifiedObject ToWire(TopicPartition partition, VerifiedRange verified)
    {
        V1.VerifiedObject wire = new()
        {
            Key = verified.Range.KeyOf(partition),
            FirstOffset = verified.Range.First.Value,
            EndOffset = verified.Range.End.Value,
            SizeBytes = (long)verified.Range.DataBytes + verified.Range.FooterBytes,
        };
        if (verified.Problem is { } problem)
        {
            wire.Problem = problem;
        }

        return wire;
    }
}
