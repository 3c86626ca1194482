using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class CreatePartitionsRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        ClusterNodes nodes,
        CancellationToken cancellationToken
    )
    {
        CreatePartitionsResponse.Topic[] topics = new CreatePartitionsResponse.Topic[Topics.Length];
        HashSet<string> repeated = RequestLists.FindRepeated(Topics.Select(static one => one.Name));
        for (int i = 0; i < topics.Length; i++)
        {
            Topic asked = Topics[i];
            KafkaError error = repeated.Contains(asked.Name)
                ? KafkaError.InvalidRequest
                : names.Find(asked.Name, AccessActions.Alter, out _);
            Error failed = error == KafkaError.InvalidRequest ? new Error(ErrorCode.InvalidArgument, RequestLists.Repeated) : default;
            if (error == KafkaError.UnknownTopicOrPartition)
            {
                failed = await names.Latest.CatchUpAsync(cancellationToken); // another node may have just created the topic
                error = failed.Code == ErrorCode.None ? names.Find(asked.Name, AccessActions.Alter, out _) : failed.Code.ToAdminError();
            }

            if (error == KafkaError.UnknownTopicOrPartition)
            {
                failed = new Error(ErrorCode.UnknownTopic, $"topic '{names.ToInternal(asked.Name)}' does not exist");
            }
            else if (error == KafkaError.None)
            {
                failed = (await AddAsync(asked, names.ToInternal(asked.Name), broker, nodes, cancellationToken)).Error;
                error = asked.Placements is { Length: > 0 } ? failed.Code.ToAssignmentError() : failed.Code.ToAdminError();
            }

            topics[i] = new CreatePartitionsResponse.Topic
            {
                Name = asked.Name,
                Error = error,
                Why = failed.Code == ErrorCode.None ? null : names.ToExternalText(failed.WithoutPaths().Detail),
            };
        }

        new CreatePartitionsResponse { Topics = topics }.Write(to);
    }

    private async ValueTask<Result<TopicImage>> AddAsync(
        Topic asked,
        string name,
        IKafkaBroker broker,
        ClusterNodes nodes,
        CancellationToken cancellationToken
    )
    {
        if (asked.Placements is not { Length: > 0 } placements)
        {
            return await broker.ChangeTopicAsync(
                IsDryRun,
                topics => topics.AddPartitionsAsync(name, asked.Total, null, cancellationToken),
                cancellationToken
            );
        }

        Result<List<NodeList>> resolved = ReplicaAssignments.Resolve(placements.Select(static placement => placement.Nodes), nodes);
        return resolved.TryGet(out List<NodeList>? lists, out Error invalid)
            ? await broker.ChangeTopicAsync(
                IsDryRun,
                topics => topics.AddAssignedPartitionsAsync(name, asked.Total, lists, cancellationToken),
                cancellationToken
            )
            : invalid;
    }
}
