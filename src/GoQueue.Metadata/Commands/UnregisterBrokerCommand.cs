using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Permanently removes a broker. Preconditions: it is registered with this epoch, it is fenced, and no partition refers to it.
/// </summary>
public sealed record UnregisterBrokerCommand(NodeId Node, BrokerEpoch Epoch) : MetadataCommand
{
    public override Error? Validate() => ClusterName.Validate(Node.Value, "node id");
}
