using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Topics;

internal sealed partial class DescribeClusterRequest
{
    public void Write(ResponseWriter to, IKafkaBroker broker, ClientNames names, ClusterNodes nodes) =>
        new DescribeClusterResponse
        {
            Endpoints = Endpoints,
            Rights = names.AuthorizedOperations(WithRights, ResourceKind.Cluster),
            Cluster = broker.Image.ClusterId ?? string.Empty,
            Controller = nodes.Controller(nodes.Reachable()),
            Nodes =
            [
                .. nodes
                    .Reachable(WithFenced)
                    .Select(static node => new DescribeClusterResponse.Node
                    {
                        Number = node.Number,
                        Host = node.At.Host,
                        Port = node.At.Port,
                        Rack = node.Rack,
                        IsFenced = node.IsFenced,
                    }),
            ],
        }.Write(to);
}
