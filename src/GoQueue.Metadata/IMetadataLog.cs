using GoQueue.Core;
using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata;

/// <summary>
/// The replicated metadata log. Callers propose commands, every node applies them in the same order, and readers use an immutable image.
/// All implementations pass the same contract tests (<c>MetadataLogContract</c>).
/// </summary>
/// <remarks>
/// A proposal that returns an outcome is durable and is applied at exactly one log position. A proposal that fails with
/// <see cref="ErrorCode.OutcomeUnknown"/> may or may not be applied later. After any other error, it never takes effect. All members are
/// thread-safe.
/// </remarks>
public interface IMetadataLog : IAsyncDisposable
{
    /// <summary>The latest state applied on this node. The image is immutable; read this property once per request.</summary>
    MetadataImage Image { get; }

    /// <summary>
    /// Proposes a command. Completes once it is committed, flushed and visible in this node's <see cref="Image"/>. The outcome is
    /// <see cref="MetadataOutcome.Refused"/> if a precondition failed. Errors: those of <see cref="MetadataCommand.Validate"/>, Overloaded,
    /// DiskFull, ShuttingDown, MetadataUnavailable, OutcomeUnknown, StorageFailure.
    /// </summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled. The command may still commit.</exception>
    ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken);

    /// <summary>
    /// Waits for an image newer than <paramref name="seenVersion"/>, or returns immediately if one exists. Rapid changes may be coalesced.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The log was closed before a newer image came.</exception>
    ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken);
}
