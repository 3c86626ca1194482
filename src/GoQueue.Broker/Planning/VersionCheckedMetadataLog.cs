using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.Planning;

/// <summary>
/// Adds optimistic concurrency to an admin operation. Its first command is rejected if the metadata version has changed; later commands are
/// not checked.
/// </summary>
internal sealed class VersionCheckedMetadataLog(IMetadataLog log, long version) : IMetadataLog
{
    private bool hasBegun;

    public MetadataImage Image => log.Image;

    public async ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken)
    {
        Result<MetadataOutcome> decided = await log.ProposeAsync(
            hasBegun ? command : command with { BasedOn = version },
            cancellationToken
        );
        hasBegun |= decided is { IsOk: true, Value.IsRefused: false };
        return decided;
    }

    public ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken) =>
        log.WaitForChangeAsync(seenVersion, cancellationToken);

    /// <summary>The log belongs to the node.</summary>
    public ValueTask DisposeAsync() => default;
}
