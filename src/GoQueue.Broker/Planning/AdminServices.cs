using GoQueue.Broker.Controller;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Topics;
using GoQueue.Metadata;

namespace GoQueue.Broker.Planning;

/// <summary>The services that an admin operation uses, backed by the live metadata or by a dry-run copy.</summary>
/// <param name="Image">The metadata on which the operation is based.</param>
public sealed record AdminServices(MetadataImage Image, IClusterRequests Cluster, ISchemaRequests Schemas, ITopicRequests Topics);
