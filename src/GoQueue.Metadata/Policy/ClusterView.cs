using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>The input for controller decisions: one image and the controller's view of broker liveness. Immutable.</summary>
public sealed class ClusterView
{
    private readonly Dictionary<NodeId, BrokerAvailability> availability = []; // Used only for lookups, so its order does not matter.

    /// <summary>Creates the view of a node other than the controller, in which every unfenced broker is alive.</summary>
    public ClusterView(MetadataImage image)
        : this(image, static _ => false) { }

    /// <param name="isGone">Called once for each broker.</param>
    public ClusterView(MetadataImage image, Func<BrokerImage, bool> isGone)
    {
        Image = image;
        foreach (BrokerImage broker in image.Brokers)
        {
            availability.Add(broker.Node, new BrokerAvailability(broker.IsFenced || isGone(broker), broker.IsStopping, broker.IsDraining));
        }
    }

    public MetadataImage Image { get; }

    /// <summary>
    /// The brokers that have sent no heartbeat in their current epoch to this controller. They may have stopped with the rest of the
    /// cluster, although they are not fenced yet.
    /// </summary>
    public NodeList Silent { get; init; } = NodeList.Empty;

    /// <summary>The brokers that have not failed. A fenced one among them keeps leading the partitions that no other replica can lead.</summary>
    public NodeList Running { get; init; } = NodeList.Empty;

    /// <summary>The brokers whose disks have no space for new messages.</summary>
    public NodeList Full { get; init; } = NodeList.Empty;

    /// <summary>Returns true if the broker can be elected leader now.</summary>
    public bool MayLead(NodeId node) =>
        availability.TryGetValue(node, out BrokerAvailability brokerAvailability)
        && !brokerAvailability.IsGone
        && !brokerAvailability.IsStopping;

    /// <summary>Returns true if the broker is fenced, about to be fenced, or unregistered.</summary>
    public bool IsGone(NodeId node) =>
        !availability.TryGetValue(node, out BrokerAvailability brokerAvailability) || brokerAvailability.IsGone;

    public bool IsStopping(NodeId node) =>
        availability.TryGetValue(node, out BrokerAvailability brokerAvailability) && brokerAvailability.IsStopping;

    /// <summary>Returns true if the broker leads only where no other replica can, because it is draining or its disk is full.</summary>
    public bool AvoidsLeading(NodeId node) =>
        Full.Contains(node) || (availability.TryGetValue(node, out BrokerAvailability brokerAvailability) && brokerAvailability.IsDraining);

    /// <summary>
    /// Returns true if the partition needs no change: its leader is staying, all in-sync replicas are alive and staying, and no
    /// reassignment is running. Allocation-free, because it runs for every partition of a topic whenever one of them changes.
    /// </summary>
    public bool IsStable(PartitionImage partition)
    {
        if (partition.Leader is not { } leader || partition.IsReassigning || AvoidsLeading(leader) || partition.Unverified.Count > 0)
        {
            return false;
        }

        NodeList inSync = partition.InSync;
        for (int i = 0; i < inSync.Count; i++)
        {
            if (!MayLead(inSync[i]))
            {
                return false;
            }
        }

        return true;
    }

    private readonly record struct BrokerAvailability(bool IsGone, bool IsStopping, bool IsDraining);
}
