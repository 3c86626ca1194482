using GoQueue.Broker.Controller;
using GoQueue.Core;

namespace GoQueue.Broker.Replication;

/// <summary>Queries partition leaders for the progress of replicas being added.</summary>
public interface ICatchUpRequests
{
    /// <summary>
    /// Adds the leaders' reports on the added replicas to the progress. Omits any leader that does not respond within two seconds instead
    /// of failing.
    /// </summary>
    ValueTask<ReassignmentProgress> QueryLeadersAsync(ReassignmentProgress progress, CancellationToken cancellationToken);
}

/// <summary>A replica being added by a reassignment.</summary>
/// <param name="BytesLeft">The estimated remaining bytes.</param>
/// <param name="BytesPerSecond">The average transfer rate since its first fetch; 0 before any data arrives.</param>
public sealed record ArrivingReplica(NodeId Node, long BytesLeft, long BytesPerSecond);
