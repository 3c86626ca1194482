using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <summary>Starts, cancels and lists partition reassignments (KIP-455).</summary>
internal sealed class ReassignmentApi(IKafkaBroker broker, IKafkaClient client, ClientNames names, ClusterNodes nodes)
{
    public async ValueTask AlterAsync(AlterPartitionReassignmentsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        KafkaError rejection = await ControllerRequests.BeginAsync(broker, client, AccessActions.Alter, cancellationToken);
        List<AlterPartitionReassignmentsResponse.Topic> topics = [];
        foreach (AlterPartitionReassignmentsRequest.Topic asked in request.Topics)
        {
            List<AlterPartitionReassignmentsResponse.Partition> results = [];
            foreach (AlterPartitionReassignmentsRequest.Partition partition in asked.Partitions)
            {
                (KafkaError error, string? message) =
                    rejection == KafkaError.None
                        ? await ReassignAsync(asked.Name, partition.Index, partition.Replicas, request.MayChangeFactor, cancellationToken)
                        : (rejection, null);
                results.Add(
                    new()
                    {
                        Index = partition.Index,
                        Error = error,
                        Message = names.ToExternalText(message),
                    }
                );
            }

            topics.Add(new() { Name = asked.Name, Partitions = [.. results] });
        }

        new AlterPartitionReassignmentsResponse
        {
            MayChangeFactor = request.MayChangeFactor,
            Error = rejection,
            Topics = [.. topics],
        }.Write(to);
    }

    public async ValueTask ListAsync(ListPartitionReassignmentsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        KafkaError rejection = await ControllerRequests.BeginAsync(broker, client, AccessActions.Describe, cancellationToken);
        HashSet<(string Topic, int Index)>? requested = request
            .Topics?.SelectMany(static topic => topic.Partitions.Select(index => (topic.Name, index)))
            .ToHashSet();
        IReadOnlyList<MovingPartition> moving = rejection == KafkaError.None ? broker.Cluster.Reassignment().Moving : [];
        IEnumerable<ListPartitionReassignmentsResponse.Topic> topics =
            from move in moving
            where names.IsTopicVisible(move.TopicName)
            let name = names.ToExternal(move.TopicName)
            where requested is null || requested.Contains((name, move.Id.Partition.Value))
            group Describe(move) by name into topic
            select new ListPartitionReassignmentsResponse.Topic { Name = topic.Key, Partitions = [.. topic] };
        new ListPartitionReassignmentsResponse { Error = rejection, Topics = [.. topics] }.Write(to);
    }

    private ListPartitionReassignmentsResponse.Partition Describe(MovingPartition move) =>
        new()
        {
            Index = move.Id.Partition.Value,
            Replicas = nodes.NumbersOf(move.Target.With(move.Removing)),
            Adding = nodes.NumbersOf(move.Adding),
            Removing = nodes.NumbersOf(move.Removing),
        };

    private async ValueTask<(KafkaError Error, string? Message)> ReassignAsync(
        string name,
        int index,
        int[]? brokerIds,
        bool mayChangeFactor,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.FindPartition(name, index, out TopicImage? topic);
        if (error != KafkaError.None)
        {
            return (error, null);
        }

        if (brokerIds is null)
        {
            return topic!.Partitions[index].IsReassigning
                ? await CancelAsync(topic, index, cancellationToken)
                : (KafkaError.NoReassignmentInProgress, null);
        }

        int factor = topic!.Partitions[index].Target.Count;
        if (!mayChangeFactor && brokerIds.Length != factor)
        {
            return (KafkaError.InvalidReplicationFactor, $"the replication factor would change from {factor} to {brokerIds.Length}");
        }

        return ReplicaAssignments.Resolve(brokerIds, nodes).TryGet(out NodeList? target, out Error invalid)
            ? Translate(await StartAsync(broker.Cluster, new WantedReplicas(topic.Name, index, target), cancellationToken))
            : Translate(invalid);
    }

    /// <summary>Cancels a reassignment by making the original replicas its target.</summary>
    private async ValueTask<(KafkaError Error, string? Message)> CancelAsync(
        TopicImage topic,
        int index,
        CancellationToken cancellationToken
    )
    {
        bool hasCompleted = false;
        Error? failure = await broker.ChangePartitionAsync(
            topic,
            index,
            async (services, partition) =>
            {
                hasCompleted = !partition.IsReassigning;
                WantedReplicas original = new(topic.Name, index, partition.Replicas.Without(partition.Adding));
                return hasCompleted ? null : await StartAsync(services.Cluster, original, cancellationToken);
            },
            cancellationToken
        );
        return hasCompleted ? (KafkaError.NoReassignmentInProgress, null) : Translate(failure);
    }

    private static async ValueTask<Error?> StartAsync(IClusterRequests cluster, WantedReplicas move, CancellationToken cancellationToken) =>
        (await cluster.StartReassignmentAsync([move], null, cancellationToken)).TryGet(out _, out Error error) ? null : error;

    private static (KafkaError Error, string? Message) Translate(Error? failure) =>
        failure is not { } error ? (KafkaError.None, null)
        : error.Code == ErrorCode.PreconditionFailed ? (KafkaError.InvalidReplicaAssignment, error.WithoutPaths().Detail)
        : (error.Code.ToAssignmentError(), error.WithoutPaths().Detail);
}
