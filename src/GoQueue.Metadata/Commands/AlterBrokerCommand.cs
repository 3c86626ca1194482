using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Changes a broker's state. Idempotent. Precondition: the broker is registered with this epoch. Its partitions are unchanged; the
/// controller proposes those changes separately, with the versions that it observed.
/// </summary>
/// <param name="Epoch">The broker epoch. None for draining, which applies to the node rather than to one registration.</param>
public sealed record AlterBrokerCommand(NodeId Node, BrokerEpoch Epoch, BrokerChange Change) : MetadataCommand
{
    public override Error? Validate()
    {
        if (ClusterName.Validate(Node.Value, "node id") is { } wrongNode)
        {
            return wrongNode;
        }

        bool isAboutNode = Change is BrokerChange.Drain or BrokerChange.Undrain;
        return Enum.IsDefined(Change) && Epoch.Value >= 0 && Epoch.IsNone == isAboutNode
            ? null
            : new Error(ErrorCode.InvalidArgument, $"change {Change} of broker {Node} with the epoch {Epoch}");
    }
}
