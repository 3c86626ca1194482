using System.Diagnostics.CodeAnalysis;
using GoQueue.Broker;
using GoQueue.Broker.Controller;
using GoQueue.Simulation.Hosts;

namespace GoQueue.Simulation.Isolation;

/// <summary>The interfaces through which the server's calls reach one node.</summary>
internal sealed record NodeApi : BrokerApi
{
    [SetsRequiredMembers]
    public NodeApi(ClusterBroker node)
        : base(node.Broker!.Api)
    {
        Cluster = node.Cluster;
        Groups = node.Groups;
        Delayed = node.Delayed;
    }

    public IClusterRequests Cluster { get; }
}
