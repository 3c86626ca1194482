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
        Schedules = node.Schedules;
    }

    public IClusterRequests Cluster { get; }
}
