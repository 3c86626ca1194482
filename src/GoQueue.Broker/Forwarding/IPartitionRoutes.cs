using GoQueue.Broker.Operations;
using GoQueue.Core;
using Endpoint = GoQueue.Metadata.Brokers.Endpoint;

namespace GoQueue.Broker.Forwarding;

/// <summary>
/// Routes partition requests to the leader, local or remote. Used by REST and unary gRPC calls. Streams use <see cref="Local"/> because
/// their clients connect to the leader directly.
/// </summary>
public interface IPartitionRoutes : IPartitionRequests
{
    /// <summary>Serves only the partitions that this node leads, and returns NotLeader for the others.</summary>
    IPartitionRequests Local { get; }

    /// <summary>Whether this node leads the partition, as far as it knows now.</summary>
    bool LeadsHere(TopicPartition partition);

    /// <summary>Returns the redirect target for a NotLeader error, or null if no leader is known.</summary>
    LeaderHint? LeaderOf(TopicPartition partition);

    /// <summary>For how long the metadata has shown that the partition cannot commit; zero if it can.</summary>
    TimeSpan OutageOf(TopicPartition partition) => TimeSpan.Zero;

    bool HasOutage(TopicPartition partition) => OutageOf(partition) > TimeSpan.Zero;

    /// <summary>Adds the absent node that a restarted cluster waits for to an error of <see cref="Local"/>; null if there is none.</summary>
    Error? Explain(Error cause) => null;
}

/// <summary>A partition's leader and its gRPC endpoint.</summary>
/// <param name="Grpc">Null if the node advertises none.</param>
public readonly record struct LeaderHint(NodeId Node, LeaderEpoch Epoch, Endpoint? Grpc);
