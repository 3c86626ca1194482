using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>Applies another node's command between the check and the proposal.</summary>
internal sealed class OvertakenLog(IMetadataLog log, MetadataCommand other) : IMetadataLog
{
    public MetadataImage Image => log.Image;

    public async ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken)
    {
        await log.ProposeAsync(other, cancellationToken);
        return await log.ProposeAsync(command, cancellationToken);
    }

    public ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken) =>
        log.WaitForChangeAsync(seenVersion, cancellationToken);

    public ValueTask DisposeAsync() => default;
}
