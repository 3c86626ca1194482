using System.Diagnostics.CodeAnalysis;
using System.Net;
using GoQueue.Broker;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Server.Runtime;

/// <summary>A recovered broker behind its ports. <see cref="CloseAsync"/> drains, flushes and leaves the clean-shutdown marks.</summary>
internal sealed record RunningBroker : BrokerApi
{
    [SetsRequiredMembers]
    public RunningBroker(BrokerApi api, Func<Task> closeAsync)
        : base(api) => CloseAsync = closeAsync;

    public Func<Task> CloseAsync { get; init; }

    /// <summary>Null on a node that takes part in no cluster.</summary>
    public IClusterRequests? Cluster { get; init; }

    /// <summary>The first step of a stop, while everything still serves: moves leaderships to other nodes. Null where there is nobody to take them.</summary>
    public Func<Task>? HandOverAsync { get; init; }

    /// <summary>Counts a publish that was refused before the broker saw it. Null on a broker that counts nothing.</summary>
    public Action<ErrorCode>? PublishRefused { get; init; }

    /// <summary>What the peer port is bound to; null on a node without one.</summary>
    public IPEndPoint? PeerEndpoint { get; init; }

    /// <summary>Null on a node whose metadata log has no quorum.</summary>
    public IMetadataQuorum? Quorum { get; init; }
}

/// <summary>Opens and recovers a broker. Throws <see cref="StartRefusedException"/> when the data directory must not be used.</summary>
internal delegate Task<RunningBroker> BrokerFactory(IServiceProvider services, CancellationToken cancellationToken);
