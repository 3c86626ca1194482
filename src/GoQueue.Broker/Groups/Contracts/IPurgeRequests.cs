using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>Purges topics and groups. Thread-safe; any node serves the requests.</summary>
public interface IPurgeRequests
{
    /// <summary>
    /// Purges each partition independently. After an error, some messages may have been purged. Errors: UnknownTopic, UnknownGroup,
    /// UnknownPartition, OffsetOutOfRange, PreconditionFailed (a compacted topic or an open transaction), and those of an unavailable
    /// partition.
    /// </summary>
    ValueTask<Result<IReadOnlyList<PurgedPartition>>> PurgeAsync(PurgeRequest request, CancellationToken cancellationToken);
}
