using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>Sets the permanent cluster id. Precondition: the cluster has no id or the same id.</summary>
public sealed record FormClusterCommand(string ClusterId) : MetadataCommand
{
    /// <summary>The <see cref="Core.Peers.FormatLevel"/> that the cluster begins with.</summary>
    public byte Level { get; init; }

    public override Error? Validate() => ClusterName.Validate(ClusterId, "cluster id");
}
