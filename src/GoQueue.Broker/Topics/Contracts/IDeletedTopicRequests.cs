using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <summary>Topics that were deleted and can be restored for a time.</summary>
public interface IDeletedTopicRequests
{
    /// <summary>Lists the restorable topics, most recently deleted first.</summary>
    IReadOnlyList<DeletedTopic> ListDeleted();

    /// <summary>
    /// Restores a deleted topic with all its data. Errors: UnknownTopic (no such deleted topic), TopicAlreadyExists and InvalidTopicName
    /// (for the target name), QuotaExceeded, MetadataUnavailable.
    /// </summary>
    ValueTask<Result<TopicImage>> RestoreAsync(RestoreTopic request, CancellationToken cancellationToken);

    /// <summary>
    /// Permanently deletes a topic. If no live topic has the name, erases all deleted topics that had it. Errors: UnknownTopic,
    /// MetadataUnavailable.
    /// </summary>
    ValueTask<Error?> EraseAsync(string name, CancellationToken cancellationToken);
}
