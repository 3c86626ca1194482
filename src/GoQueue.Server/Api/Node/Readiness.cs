using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Peers;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Api.Node;

/// <summary>
/// Decides whether the node is ready: recovered, registered, not fenced, and its replicas have caught up once since startup. Later replica
/// lag affects only cluster health. Running out of memory, a stalled disk and lost connections to other nodes make
/// the node unready.
/// </summary>
internal sealed class Readiness(
    NodeState node,
    BrokerPorts broker,
    NodeShortages shortages,
    IdentityConflicts conflicts,
    ServerOptions options
)
{
    private volatile bool hasCaughtUp;

    /// <summary>Returns the reasons why the node is not ready; empty if it is ready.</summary>
    public IReadOnlyList<string> Reasons()
    {
        if (conflicts.Exclusion is { } exclusion)
        {
            return [exclusion];
        }

        if (node.Phase == NodePhase.Starting || broker.IfOpen is not { } running)
        {
            return [node.StartupStep];
        }

        if (node.Phase == NodePhase.Draining || node.IsHandingOver)
        {
            return ["the node is shutting down"];
        }

        if (shortages.Has(Shortage.Heap))
        {
            return shortages.Problems();
        }

        MetadataImage image = running.Metadata.Image;
        if (running.Cluster is null)
        {
            return [];
        }

        if (!running.HasReachedQuorum())
        {
            return [NodeState.WaitingForQuorum, .. node.RestartWait()];
        }

        if (running.Unavailability() is { Count: > 0 } reasons)
        {
            return reasons;
        }

        if (!image.TryGetBroker(options.NodeId, out BrokerImage? self))
        {
            return ["the node is not registered in its cluster yet"];
        }

        return self.IsFenced
            ? ["the controller is not receiving heartbeats from this node, or has not unfenced it yet"]
            : Behind(image, running);
    }

    private IReadOnlyList<string> Behind(MetadataImage image, RunningBroker running)
    {
        if (hasCaughtUp)
        {
            return [];
        }

        int behind = image
            .TopicsOn(options.NodeId)
            .Sum(topic =>
                topic.Partitions.Count(one => IsBehind(one) && !running.IsBlockedByLeader(new TopicPartition(topic.Id, one.Index)))
            );
        hasCaughtUp = behind == 0;
        return behind == 0 ? [] : [$"replicas of {behind} {(behind == 1 ? "partition" : "partitions")} are catching up with their leaders"];
    }

    /// <summary>
    /// Returns whether the local replica must still catch up. Ignores replicas that are being reassigned and partitions without a leader.
    /// </summary>
    private bool IsBehind(PartitionImage partition)
    {
        NodeId self = options.NodeId;
        return partition.Leader is not null
            && partition.Replicas.Contains(self)
            && !partition.Adding.Contains(self)
            && !partition.Removing.Contains(self)
            && !partition.InSync.Contains(self);
    }
}
