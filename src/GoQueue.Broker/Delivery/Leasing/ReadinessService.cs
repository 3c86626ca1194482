using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Responds to readiness queries for the partitions that this node leads.</summary>
internal sealed class ReadinessService
{
    private readonly PartitionTable partitions;
    private readonly DeliveryTable deliveries;
    private readonly DeliveryServices services;

    public ReadinessService(PartitionTable partitions, DeliveryTable deliveries, DeliveryServices services, IPeerTransport? peers)
    {
        this.partitions = partitions;
        this.deliveries = deliveries;
        this.services = services;
        peers?.OnCall(PeerMessageKind.ReadinessQuery, (message, _) => new(Handle(message)));
    }

    /// <summary>
    /// A partition that this node does not lead is reported as ready, so that a lease request finds the leader or the error.
    /// </summary>
    public ReadinessReply Query(ReadinessQuery query, NodeId from)
    {
        Readiness[] found = new Readiness[query.Partitions.Count];
        for (int i = 0; i < found.Length; i++)
        {
            found[i] = partitions.TryGet(query.Partitions[i], out PartitionLoop? loop, out _)
                ? deliveries.Report(loop, query.Group, from)
                : new Readiness(LeaderEpoch.None, 0, Readiness.Unknown, IsThrottled: false);
        }

        return new ReadinessReply(services.Consumers.CountOf(query.Group, query.Consumer), found);
    }

    private Result<PeerReply> Handle(PeerMessage message) =>
        ReadinessQuery.Read(message.Payload.Span) is { } query
            ? new PeerReply(Query(query, message.From).Encode())
            : new Error(ErrorCode.InvalidArgument, "the readiness query is malformed");
}
