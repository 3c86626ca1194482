using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

/// <remarks>An unknown group, topic or partition has no committed offset, which is not an error.</remarks>
internal sealed partial class OffsetFetchRequest
{
    private const short FirstWithGroupError = 2;
    private const short FirstWithUnstableOffsets = 7;
    private const short FirstWithGroups = 8;

    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        if (to.Version < FirstWithGroups)
        {
            OffsetFetchResponse.Group only = await FetchAsync(
                new GroupTopics { Name = Group, Topics = Topics },
                to.Version,
                broker,
                names,
                cancellationToken
            );
            OffsetFetchResponse.Topic[] topics =
                only.Error == KafkaError.None || to.Version >= FirstWithGroupError
                    ? only.Topics
                    : Array.ConvertAll(Topics ?? [], topic => new OffsetFetchResponse.Topic
                    {
                        Name = topic.Name,
                        Partitions = Array.ConvertAll(topic.Partitions, index => NoOffset(index, only.Error)),
                    });
            new OffsetFetchResponse { Error = only.Error, Topics = topics }.Write(to);
            return;
        }

        OffsetFetchResponse.Group[] groups = new OffsetFetchResponse.Group[Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            groups[i] = await FetchAsync(Groups[i], to.Version, broker, names, cancellationToken);
        }

        new OffsetFetchResponse { Groups = groups }.Write(to);
    }

    private async ValueTask<OffsetFetchResponse.Group> FetchAsync(
        GroupTopics asked,
        short version,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.Group(asked.Name, AccessActions.Describe, out string group);
        if (error == KafkaError.None && broker.Image.Role.Unrestored is { } unrestored)
        {
            error = unrestored.Code.ToGroupError(); // without its offsets, a consumer would skip the restored messages
        }

        if (error != KafkaError.None)
        {
            return new() { Name = asked.Name, Error = error };
        }

        (KafkaError Error, TopicPartition Id)[][]? found = asked.Topics?.Select(topic => Find(topic, names)).ToArray();
        TopicPartition[]? valid = found
            ?.SelectMany(static topic => topic)
            .Where(static one => one.Error == KafkaError.None)
            .Select(static one => one.Id)
            .Distinct()
            .ToArray();
        Result<GroupImage> known = await names.Latest.FindGroupAsync(group, cancellationToken);
        Result<IReadOnlyList<FetchedOffset>> fetched = known.IsOk
            ? await broker.Offsets.FetchAsync(group, valid, cancellationToken)
            : known.Error;
        error = fetched.Error.Code is ErrorCode.None or ErrorCode.UnknownGroup or ErrorCode.InvalidGroupName
            ? CheckMember(asked, broker, group)
            : fetched.Error.Code.ToGroupError();
        if (error != KafkaError.None)
        {
            return new() { Name = asked.Name, Error = error };
        }

        IReadOnlyList<FetchedOffset> offsets = fetched.IsOk ? fetched.Value : [];
        if (version < FirstWithUnstableOffsets && offsets.Any(static offset => offset.IsUnknown))
        {
            // These clients retry no error of a single partition.
            return new() { Name = asked.Name, Error = KafkaError.NotCoordinator };
        }

        Dictionary<TopicPartition, FetchedOffset> byPartition = offsets.ToDictionary(static offset => offset.Committed.Partition);
        return new()
        {
            Name = asked.Name,
            Topics = found is null
                ? ShowAll(offsets, names)
                :
                [
                    .. found.Select(
                        (topic, i) =>
                            new OffsetFetchResponse.Topic { Name = asked.Topics![i].Name, Partitions = [.. topic.Select(ShowAsked)] }
                    ),
                ],
        };

        OffsetFetchResponse.Partition ShowAsked((KafkaError Error, TopicPartition Id) one) =>
            byPartition.TryGetValue(one.Id, out FetchedOffset offset)
                ? Show(offset)
                : NoOffset(one.Id.Partition.Value, one.Error == KafkaError.TopicAuthorizationFailed ? one.Error : KafkaError.None);
    }

    /// <summary>Only members that use the consumer protocol identify themselves.</summary>
    private static KafkaError CheckMember(GroupTopics asked, IKafkaBroker broker, string group) =>
        asked.MemberEpoch < 0 || !broker.Image.TryGetGroup(group, out GroupImage? known) || known.Protocol is not { ClassicType.Length: 0 }
            ? KafkaError.None
        : !known.FindMember(asked.MemberId).IsOk ? KafkaError.UnknownMemberId
        : asked.MemberEpoch > known.Epoch ? KafkaError.StaleMemberEpoch
        : KafkaError.None;

    private static (KafkaError Error, TopicPartition Id)[] Find(Topic asked, ClientNames names)
    {
        KafkaError lookup = names.Find(asked.Name, AccessActions.Describe, out TopicImage? topic);
        return Array.ConvertAll(asked.Partitions, index => (ClientNames.FindPartition(lookup, topic, index, out TopicPartition id), id));
    }

    private OffsetFetchResponse.Topic[] ShowAll(IReadOnlyList<FetchedOffset> offsets, ClientNames names) =>
        [
            .. offsets
                .GroupBy(static offset => offset.Committed.Partition.Topic)
                .Select(topic => new OffsetFetchResponse.Topic
                {
                    Name = names.IsTopicVisible(topic.Key, out string name) ? name : string.Empty,
                    Partitions = [.. topic.Select(Show).OrderBy(static one => one.Index)],
                })
                .Where(static topic => topic.Name.Length > 0)
                .OrderBy(static topic => topic.Name, StringComparer.Ordinal),
        ];

    /// <summary>
    /// A client that requires stable offsets retries until the open transaction has ended (KIP-447). An unknown offset gets the same
    /// error, because "no offset" would make the consumer reset its position.
    /// </summary>
    private OffsetFetchResponse.Partition Show(FetchedOffset offset) =>
        offset.IsUnknown || (IsStable && offset.IsPending)
            ? NoOffset(offset.Committed.Partition.Partition.Value, KafkaError.UnstableOffsetCommit)
            : new()
            {
                Index = offset.Committed.Partition.Partition.Value,
                Offset = offset.Committed.Offset.Value,
                LeaderEpoch = offset.Committed.LeaderEpoch,
                Note = offset.Committed.Metadata,
            };

    private static OffsetFetchResponse.Partition NoOffset(int index, KafkaError error) =>
        new()
        {
            Index = index,
            Note = string.Empty,
            Error = error,
        };
}
