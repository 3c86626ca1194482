using GoQueue.Core;
using GoQueue.Metadata;

namespace GoQueue.Server.Runtime;

/// <summary>This node's view of the cluster metadata, for serving clients.</summary>
internal interface IMetadataView
{
    /// <summary>This node.</summary>
    NodeId Self { get; }

    MetadataImage Image { get; }

    /// <inheritdoc cref="IMetadataLog.WaitForChangeAsync"/>
    ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken);
}
