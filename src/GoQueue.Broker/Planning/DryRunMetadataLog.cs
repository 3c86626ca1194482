using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.Planning;

/// <summary>A metadata log for dry runs, which applies commands to a private copy of an image.</summary>
internal sealed class DryRunMetadataLog(MetadataImage image) : IMetadataLog
{
    private readonly MetadataState copy = MetadataState.CopyOf(image);

    public MetadataImage Image => copy.Image;

    public ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken) =>
        new(copy.Apply(command, copy.Image.Version));

    /// <summary>Returns immediately, because the copy has no other writers.</summary>
    public ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken) => new(copy.Image);

    public ValueTask DisposeAsync() => default;
}
