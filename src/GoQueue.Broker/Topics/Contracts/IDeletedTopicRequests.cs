using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <summary>Topics that were deleted and can be restored for a time.</summary>
public interface IDeletedTopicRequests
{
    /// <summary>The one that was deleted last comes first.</summary>
    IReadOnlyList<DeletedTopic> ListDeleted();

    /// <summary>
    /// Brings a deleted topic back with all that it had. Codes: UnknownTopic (there is no such deleted topic), TopicAlreadyExists and InvalidTopicName (of the name that it is to have), QuotaExceeded,
    /// MetadataUnavailable.
    /// </summary>
    ValueTask<Result<TopicImage>> RestoreAsync(RestoreTopic request, CancellationToken cancellationToken);

    /// <summary>Deletes a topic for good; where none has the name, all deleted ones that had it. Codes: UnknownTopic, MetadataUnavailable.</summary>
    ValueTask<Error?> EraseAsync(string name, CancellationToken cancellationToken);
}
