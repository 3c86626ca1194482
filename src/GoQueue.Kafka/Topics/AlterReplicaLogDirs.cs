using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <remarks>A node has one log directory, so a request succeeds only if the replica is already in the requested directory.</remarks>
internal sealed partial class AlterReplicaLogDirsRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        CancellationToken cancellationToken
    )
    {
        KafkaError rejection = await ControllerRequests.BeginAsync(broker, client, AccessActions.Alter, cancellationToken);
        string own = Path.TrimEndingDirectorySeparator(broker.Storage().Directory);
        IEnumerable<AlterReplicaLogDirsResponse.Topic> topics =
            from directory in Directories
            from topic in directory.Topics
            from index in topic.Partitions.Distinct()
            group new AlterReplicaLogDirsResponse.Partition
            {
                Index = index,
                Error = Check(directory.Path, topic.Name, index),
            } by topic.Name into results
            select new AlterReplicaLogDirsResponse.Topic { Name = results.Key, Partitions = [.. results] };
        new AlterReplicaLogDirsResponse { Topics = [.. topics] }.Write(to);

        KafkaError Check(string path, string name, int index) =>
            rejection != KafkaError.None ? rejection
            : Path.TrimEndingDirectorySeparator(path) != own ? KafkaError.LogDirNotFound
            : names.FindPartition(name, index, out TopicImage? topic)
                is var error
                    and not (KafkaError.None or KafkaError.UnknownTopicOrPartition)
                ? error
            : index >= 0 && index < topic?.Partitions.Count && topic.Partitions[index].Replicas.Contains(broker.Self) ? KafkaError.None
            : KafkaError.ReplicaNotAvailable;
    }
}
