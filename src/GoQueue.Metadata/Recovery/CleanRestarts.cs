using GoQueue.Core;

namespace GoQueue.Metadata.Recovery;

/// <summary>
/// The nodes whose disks are provably not older copies (docs/adr/0070). No command depends on this knowledge, and no snapshot stores it.
/// A controller that lacks it only waits longer for other replicas.
/// </summary>
/// <param name="Nodes">Each had only verified replicas, stopped cleanly, and returned with the marker of that broker epoch.</param>
/// <param name="Verified">The nodes that had only verified replicas when the metadata became unconfirmed, and have not restarted.</param>
public sealed record CleanRestarts(NodeList Nodes, NodeList Verified)
{
    public static readonly CleanRestarts None = new(NodeList.Empty, NodeList.Empty);

    /// <summary>Precedes the change that marks all replicas as unverified, which says nothing about their disks.</summary>
    internal static CleanRestarts BeforeUnconfirmed(MetadataImage image) =>
        image.CleanRestarts with
        {
            Verified = NodeList.From(image.Brokers.Select(static broker => broker.Node).Where(node => IsVerified(image, node))),
        };

    /// <summary>An older copy that registers and then stops cleanly has a current marker, but its replicas are still unverified.</summary>
    internal static CleanRestarts AfterRestart(MetadataImage before, NodeId node, bool hasCurrentMarker)
    {
        (NodeList nodes, NodeList verified) = before.CleanRestarts;
        return new(hasCurrentMarker && IsVerified(before, node) ? nodes.With(node) : nodes.Without(node), verified.Without(node));
    }

    private static bool IsVerified(MetadataImage image, NodeId node) =>
        image.CleanRestarts.Nodes.Contains(node)
        || image.CleanRestarts.Verified.Contains(node)
        || !image
            .TopicsOn(node)
            .Concat(image.DeletedTopics.All.Select(static deleted => deleted.Topic))
            .Any(topic => topic.Partitions.Any(partition => partition.Unverified.Contains(node)));
}
