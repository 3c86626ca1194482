using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using Described = GoQueue.Kafka.Shares.DescribeShareGroupOffsetsResponse;

namespace GoQueue.Kafka.Shares;

/// <summary>Describes, resets and deletes the start offsets of share groups.</summary>
internal sealed class ShareOffsetsApi(IKafkaBroker broker, ClientNames names)
{
    public async ValueTask DescribeAsync(DescribeShareGroupOffsetsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        List<Described.Group> groups = [];
        foreach (DescribeShareGroupOffsetsRequest.Group requested in request.Groups)
        {
            KafkaError error = names.Group(requested.Name, AccessActions.Describe, out string group);
            IReadOnlyList<GroupPartition> offsets = [];
            if (error == KafkaError.None)
            {
                // As in Kafka, an unknown group has no offsets.
                Result<GroupImage> known = await names.Latest.FindGroupAsync(group, cancellationToken);
                Result<GroupDescription> found = known.IsOk ? await broker.Groups.DescribeAsync(group, cancellationToken) : known.Error;
                offsets = found is { IsOk: true, Value.Type: GroupType.Shared }
                    ? [.. found.Value.Partitions.Where(one => !names.HidesLag(group, one.Topic))]
                    : [];
                error = found.Error.Code == ErrorCode.UnknownGroup ? KafkaError.None : found.Error.Code.ToGroupError();
            }

            groups.Add(
                new()
                {
                    Name = requested.Name,
                    Error = error,
                    Topics = error == KafkaError.None ? Describe(requested.Topics ?? TopicsOf(offsets), offsets) : [],
                }
            );
        }

        new Described { Groups = [.. groups] }.Write(to);
    }

    public async ValueTask AlterAsync(AlterShareGroupOffsetsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        if (
            error == KafkaError.None
            && Array.Exists(request.Topics, topic => names.Find(topic.Name, AccessActions.Consume, out _) == KafkaError.None)
        )
        {
            error = (await GroupConfigApi.CreateShareGroupAsync(broker, group, cancellationToken)).Code.ToGroupError();
            error = error == KafkaError.None ? await CheckEmptyAsync(group, cancellationToken) : error;
        }

        List<AlterShareGroupOffsetsResponse.Topic> topics = [];
        foreach (AlterShareGroupOffsetsRequest.Topic requested in error == KafkaError.None ? request.Topics : [])
        {
            KafkaError topicError = names.Find(requested.Name, AccessActions.Consume, out TopicImage? topic);
            List<AlterShareGroupOffsetsResponse.Partition> partitions = [];
            foreach (AlterShareGroupOffsetsRequest.Partition partition in requested.Partitions)
            {
                (KafkaError code, string? reason) =
                    topicError != KafkaError.None ? (topicError, null)
                    : (uint)partition.Index >= topic!.Partitions.Count ? (KafkaError.UnknownTopicOrPartition, null)
                    : await ResetAsync(group, topic.Name, new PartitionIndex(partition.Index), partition.Offset, cancellationToken);
                partitions.Add(
                    new()
                    {
                        Index = partition.Index,
                        Error = code,
                        Why = reason,
                    }
                );
            }

            topics.Add(
                new()
                {
                    Name = requested.Name,
                    Id = IdOf(topic, topicError),
                    Partitions = [.. partitions],
                }
            );
        }

        new AlterShareGroupOffsetsResponse { Error = error, Topics = [.. topics] }.Write(to);
    }

    public async ValueTask DeleteAsync(DeleteShareGroupOffsetsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        KafkaError error = names.Group(request.Group, AccessActions.Alter, AclOperation.Delete, out string group);
        error = error == KafkaError.None ? await CheckEmptyAsync(group, cancellationToken) : error;
        List<DeleteShareGroupOffsetsResponse.Topic> topics = [];
        foreach (DeleteShareGroupOffsetsRequest.Topic requested in error == KafkaError.None ? request.Topics : [])
        {
            KafkaError topicError = names.Find(requested.Name, AccessActions.Consume, out TopicImage? topic);
            (KafkaError code, string? reason) =
                topicError == KafkaError.None ? await ResetAsync(group, topic!.Name, null, -1, cancellationToken) : (topicError, null);
            topics.Add(
                new()
                {
                    Name = requested.Name,
                    Id = IdOf(topic, topicError),
                    Error = code,
                    Why = reason,
                }
            );
        }

        new DeleteShareGroupOffsetsResponse { Error = error, Topics = [.. topics] }.Write(to);
    }

    private static Guid IdOf(TopicImage? topic, KafkaError error) => error == KafkaError.None ? topic!.Id.Value : Guid.Empty;

    /// <summary>Returns the topics in which the group is known to have an offset. Unrelated unavailable topics are omitted.</summary>
    private DescribeShareGroupOffsetsRequest.Topic[] TopicsOf(IReadOnlyList<GroupPartition> offsets) =>
        [
            .. offsets
                .GroupBy(static one => one.Topic, StringComparer.Ordinal)
                .Where(topic => topic.Any(static one => !one.Committed.IsNone) && names.IsTopicVisible(topic.Key))
                .Select(topic => new DescribeShareGroupOffsetsRequest.Topic
                {
                    Name = names.ToExternal(topic.Key),
                    Partitions = [.. topic.Select(static one => one.Partition.Partition.Value)],
                }),
        ];

    private Described.Topic[] Describe(DescribeShareGroupOffsetsRequest.Topic[] topics, IReadOnlyList<GroupPartition> offsets)
    {
        Dictionary<(Guid, int), GroupPartition> known = offsets.ToDictionary(static one =>
            (one.Partition.Topic.Value, one.Partition.Partition.Value)
        );
        return Array.ConvertAll(topics, requested =>
        {
            KafkaError error = names.Find(requested.Name, AccessActions.Describe, out TopicImage? topic);
            Guid id = IdOf(topic, error);
            return new Described.Topic
            {
                Name = requested.Name,
                Id = id,
                Partitions = Array.ConvertAll(requested.Partitions, index => Describe(index, known.GetValueOrDefault((id, index)), error)),
            };
        });
    }

    private Described.Partition Describe(int index, GroupPartition? known, KafkaError topicError) =>
        new()
        {
            Index = index,
            Offset = known is { Committed.IsNone: false } ? known.Done.Value : -1,
            Lag = known is { Committed.IsNone: false } ? known.Lag : -1,
            LeaderEpoch =
                known is not null && broker.Image.TryGetPartition(known.Partition, out PartitionImage? image) ? image.LeaderEpoch.Value : 0,
            Error = topicError == KafkaError.TopicAuthorizationFailed ? topicError : known?.Error.Code.ToGroupError() ?? KafkaError.None,
        };

    private async ValueTask<KafkaError> CheckEmptyAsync(string group, CancellationToken cancellationToken) =>
        await broker.Groups.DescribeMembersAsync(group, cancellationToken) switch
        {
            { IsOk: false } failed => failed.Error.Code == ErrorCode.UnknownGroup
                ? KafkaError.GroupIdNotFound
                : failed.Error.Code.ToGroupError(),
            { Value.Type: not GroupType.Shared } => KafkaError.GroupIdNotFound,
            { Value.Members.Count: > 0 } => KafkaError.NonEmptyGroup,
            _ => KafkaError.None,
        };

    /// <summary>A negative offset removes the group's offset.</summary>
    private async ValueTask<(KafkaError Error, string? Why)> ResetAsync(
        string group,
        string topic,
        PartitionIndex? partition,
        long offset,
        CancellationToken cancellationToken
    )
    {
        ResetTarget target = offset < 0 ? new ResetTarget.Unread() : new ResetTarget.ToOffset(new Offset(offset));
        Error error = (
            await broker.Groups.ResetOffsetsAsync(
                new ResetOffsetsRequest(group, topic, target, IsDryRun: false) { Partition = partition },
                cancellationToken
            )
        ).Error;
        return error.Code == ErrorCode.None ? default : (error.Code.ToGroupError(), names.ToExternalText(error.WithoutPaths().Detail));
    }
}
