using GoQueue.Broker.Controller;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Topics;
using GoQueue.Metadata;

namespace GoQueue.Broker.Planning;

/// <summary>What an act of an admin is done by: the cluster's own ports, or those of a copy of its metadata.</summary>
/// <param name="Image">What the act is chosen by.</param>
public sealed record ActPorts(MetadataImage Image, IClusterRequests Cluster, ISchemaRequests Schemas, ITopicRequests Topics);
