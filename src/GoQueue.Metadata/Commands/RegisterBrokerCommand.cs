using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Registers a broker at startup. The broker gets a new epoch, leads no partition and is fenced until the controller receives its
/// heartbeat. It leaves every ISR and ELR for which it may have lost acknowledged records (L3, docs/adr/0009). Precondition: any other
/// incarnation of the node is fenced.
/// </summary>
/// <param name="Previous">The epoch from the clean-shutdown marker; None if there is no marker.</param>
public sealed record RegisterBrokerCommand(NodeId Node, Guid Incarnation, BrokerEndpoints Endpoints, string? Rack, BrokerEpoch Previous)
    : MetadataCommand
{
    public const int MaxRackLength = 64;

    /// <summary>
    /// Only replaces the endpoints of the registration <see cref="Previous"/>, so the broker is not fenced. Requires an external
    /// Kafka endpoint.
    /// </summary>
    public bool KeepsEpoch { get; init; }

    public override Error? Validate()
    {
        if (ClusterName.Validate(Node.Value, "node id") is { } wrongNode)
        {
            return wrongNode;
        }

        if (Rack is not null && ClusterName.Validate(Rack, "rack") is { } wrongRack)
        {
            return wrongRack;
        }

        return Incarnation == Guid.Empty || Previous.Value < 0
            ? new Error(
                ErrorCode.InvalidArgument,
                $"broker {Node} registers with incarnation {Incarnation} and the epoch {Previous} before"
            )
            : Endpoints.Validate();
    }

    internal BrokerImage ApplyTo(BrokerImage? before, long version) =>
        KeepsEpoch
            ? before! with
            {
                Endpoints = Endpoints,
            }
            : new BrokerImage
            {
                Node = Node,
                Incarnation = Incarnation,
                Epoch = new BrokerEpoch(version),
                Endpoints = Endpoints,
                Rack = Rack,
                IsFenced = true,
                IsDraining = before?.IsDraining == true,
                LostReplicas = before?.LostReplicas ?? [],
            };
}
