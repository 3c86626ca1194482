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
        CancellationToken gone
    )
    {
        CreatePartitionsResponse.Topic[] topics = new CreatePartitionsResponse.Topic[Topics.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            Topic asked = Topics[i];
            // The broker looks up an unknown topic again, because another node may have just created it.
            KafkaError error = names.Find(asked.Name, AccessActions.Alter, out _);
            Error failed = default;
            if (error is KafkaError.None or KafkaError.UnknownTopicOrPartition)
            {
                failed = (await AddAsync(asked, names.ToInternal(asked.Name), broker, nodes, gone)).Error;
                error = asked.Placements is { Length: > 0 } ? failed.Code.ToAssignmentError() : failed.Code.ToAdminError();
            }

            topics[i] = new CreatePartitionsResponse.Topic
            {
                Name = asked.Name,
                Error = error,
                Why = failed.Code == ErrorCode.None ? null : names.ToExternalText(failed.Detail),
            };
        }

        new CreatePartitionsResponse { Topics = topics }.Write(to);
    }

    private async ValueTask<Result<TopicImage>> AddAsync(
        Topic asked,
        string name,
        IKafkaBroker broker,
        ClusterNodes nodes,
        CancellationToken gone
    )
    {
        if (asked.Placements is not { Length: > 0 } placements)
        {
            return await broker.ChangeTopicAsync(IsDryRun, topics => topics.AddPartitionsAsync(name, asked.Total, null, gone), gone);
        }

        Result<List<NodeList>> resolved = ReplicaAssignments.Resolve(placements.Select(static placement => placement.Nodes), nodes);
        return resolved.TryGet(out List<NodeList>? lists, out Error invalid)
            ? await broker.ChangeTopicAsync(IsDryRun, topics => topics.AddAssignedPartitionsAsync(name, asked.Total, lists, gone), gone)
            : invalid;
    }
}
