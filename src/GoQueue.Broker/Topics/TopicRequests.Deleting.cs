using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <content>Deleting and restoring topics (docs/adr/0044).</content>
internal sealed partial class TopicRequests
{
    public async ValueTask<Result<TopicImage>> DeleteAsync(string name, CancellationToken cancellationToken)
    {
        for (int tries = 0; tries < MaxTries; tries++)
        {
            if (!(await DescribeNowAsync(name, cancellationToken)).TryGet(out TopicImage? topic, out Error unknown))
            {
                return unknown;
            }

            Result<TopicImage> deleted = await DeleteByIdAsync(topic.Id, cancellationToken);
            if (deleted.IsOk || deleted.Error.Code != ErrorCode.UnknownTopic)
            {
                return deleted;
            }

            // The topic was already deleted. Retry, because a new topic may have its name.
        }

        return TooManyConflicts(name);
    }

    public ValueTask<Result<TopicImage>> DeleteByIdAsync(TopicId id, CancellationToken cancellationToken)
    {
        UnixMillis now = UnixMillis.From(environment.Time);
        long kept = (long)options.DeletedTopicRetention.TotalMilliseconds;
        DeleteTopicCommand delete = new(id);
        return ProposeAsync(kept > 0 ? delete with { At = now, KeptUntil = new UnixMillis(now.Value + kept) } : delete, cancellationToken);
    }

    public async ValueTask<Error?> EraseAsync(string name, CancellationToken cancellationToken)
    {
        Result<TopicImage> found = await DescribeNowAsync(name, cancellationToken);
        TopicId[] doomed = found.IsOk
            ? [found.Value.Id]
            : [.. metadata.Image.DeletedTopics.Named(name).Select(static deleted => deleted.Topic.Id)];
        if (doomed.Length == 0)
        {
            return found.Error;
        }

        foreach (TopicId id in doomed)
        {
            Result<TopicImage> erased = await ProposeAsync(new DeleteTopicCommand(id), cancellationToken);
            if (!erased.IsOk && erased.Error.Code != ErrorCode.UnknownTopic) // UnknownTopic: erased concurrently
            {
                return erased.Error;
            }
        }

        return null;
    }

    public IReadOnlyList<DeletedTopic> ListDeleted() =>
        [.. metadata.Image.DeletedTopics.All.OrderByDescending(static deleted => deleted.Version)];

    public async ValueTask<Result<TopicImage>> RestoreAsync(RestoreTopic request, CancellationToken cancellationToken)
    {
        if (FindDeleted(request) is null && await environment.CatchUpAsync(cancellationToken) is { } unsure)
        {
            return unsure;
        }

        MetadataImage image = metadata.Image;
        if (FindDeleted(request) is not { } deleted)
        {
            return new Error(
                ErrorCode.UnknownTopic,
                $"no deleted topic {request.Name}{(request.Id is { } id ? $" with the id {id}" : string.Empty)} can be restored{(image.TryGetTopic(request.Name, out _) ? "; a topic with this name exists and is not deleted" : string.Empty)}"
            );
        }

        string name = request.NewName ?? request.Name;
        if ((image.ValidateTopicName(name) ?? (name == request.Name ? null : TopicName.CheckReserved(name))) is { } wrong)
        {
            return wrong;
        }

        RestoreTopicCommand command = new(deleted.Topic.Id, name, UnixMillis.From(environment.Time));
        Result<TopicImage> restored =
            !request.IsDryRun ? await ProposeAsync(command, cancellationToken)
            : MetadataState.CheckQuotasWithoutExemption(image, command) is { } exceeded ? exceeded
            : MetadataState.Preview(image, command) is MetadataOutcome.TopicRestored preview ? preview.Topic
            : MetadataState.Preview(image, command).Error!.Value;
        return restored.IsOk || restored.Error.Code != ErrorCode.TopicAlreadyExists
            ? restored
            : restored.Error with
            {
                Detail = restored.Error.Detail + "; restore the deleted topic under another name",
            };
    }

    private DeletedTopic? FindDeleted(RestoreTopic request) =>
        metadata.Image.DeletedTopics.Named(request.Name).FirstOrDefault(deleted => request.Id is not { } id || deleted.Topic.Id == id);
}
