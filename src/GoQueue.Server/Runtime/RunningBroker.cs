using System.Diagnostics.CodeAnalysis;
using System.Net;
using GoQueue.Broker;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Server.Runtime;

/// <summary>The interfaces of a recovered broker. <see cref="CloseAsync"/> drains, fsyncs and writes the clean-shutdown markers.</summary>
internal sealed record RunningBroker : BrokerApi
{
    [SetsRequiredMembers]
    public RunningBroker(BrokerApi api, Func<Task> closeAsync)
        : base(api) => CloseAsync = closeAsync;

    public Func<Task> CloseAsync { get; init; }

    /// <summary>Cluster administration; null on a node outside a cluster.</summary>
    public IClusterRequests? Cluster { get; init; }

    /// <summary>Transfers leadership as the first shutdown step, while the node still serves. Null if there are no other nodes.</summary>
    public Func<Task>? HandOverAsync { get; init; }

    /// <summary>The bound address of the peer port; null if there is none.</summary>
    public IPEndPoint? PeerEndpoint { get; init; }

    /// <summary>Null on a node whose metadata log has no quorum.</summary>
    public IMetadataQuorum? Quorum { get; init; }

    /// <summary>False until this process has reached the quorum. The local metadata can be arbitrarily old until then.</summary>
    public Func<bool> HasReachedQuorum { get; init; } = static () => true;

    /// <summary>Returns why the node cannot serve clients although it is running, such as a stalled disk or a lost connection.</summary>
    public Func<IReadOnlyList<string>> Unavailability { get; init; } = static () => [];

    /// <summary>Returns whether a follower on this node cannot catch up, because its leader's log is corrupt.</summary>
    public Func<TopicPartition, bool> IsBlockedByLeader { get; init; } = static _ => false;
}

/// <summary>Opens and recovers a broker. Throws <see cref="StartupException"/> when the data directory must not be used.</summary>
internal delegate Task<RunningBroker> BrokerFactory(IServiceProvider services, CancellationToken cancellationToken);
