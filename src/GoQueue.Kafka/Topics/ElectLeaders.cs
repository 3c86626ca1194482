using GoQueue.Broker.Planning;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <summary>Handles preferred and unclean leader elections (KIP-460).</summary>
internal sealed class ElectLeadersApi(IKafkaBroker broker, IKafkaClient client, ClientNames names)
{
    private const byte Unclean = 1;

    public async ValueTask HandleAsync(ElectLeadersRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        KafkaError rejection =
            request.ElectionType > Unclean
                ? KafkaError.InvalidRequest
                : await ControllerRequests.BeginAsync(broker, client, AccessActions.Alter, cancellationToken);
        bool isUnclean = request.ElectionType == Unclean;
        List<ElectLeadersResponse.Topic> topics = [];
        foreach (ElectLeadersRequest.Topic asked in request.Topics ?? (rejection == KafkaError.None ? Candidates(isUnclean) : []))
        {
            List<ElectLeadersResponse.Partition> results = [];
            foreach (int index in asked.Partitions)
            {
                (KafkaError error, string? message) =
                    rejection == KafkaError.None ? await ElectAsync(asked.Name, index, isUnclean, cancellationToken) : (rejection, null);
                results.Add(
                    new()
                    {
                        Index = index,
                        Error = error,
                        Message = names.ToExternalText(message),
                    }
                );
            }

            topics.Add(new() { Name = asked.Name, Partitions = [.. results] });
        }

        new ElectLeadersResponse { Error = rejection, Topics = [.. topics] }.Write(to);
    }

    private static bool NeedsElection(PartitionImage partition, bool isUnclean) =>
        isUnclean ? partition.IsOffline : partition.Leader != partition.PreferredLeader;

    private IEnumerable<ElectLeadersRequest.Topic> Candidates(bool isUnclean) =>
        names
            .Topics()
            .Select(topic => new ElectLeadersRequest.Topic
            {
                Name = names.ToExternal(topic.Name),
                Partitions = [.. topic.Partitions.Where(one => NeedsElection(one, isUnclean)).Select(static one => one.Index.Value)],
            });

    private async ValueTask<(KafkaError Error, string? Message)> ElectAsync(
        string name,
        int index,
        bool isUnclean,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.FindPartition(name, index, out TopicImage? topic);
        if (error != KafkaError.None)
        {
            return (error, null);
        }

        if (!NeedsElection(topic!.Partitions[index], isUnclean))
        {
            return (KafkaError.ElectionNotNeeded, null);
        }

        Error failure = isUnclean
            ? await broker.ChangePartitionAsync(
                topic,
                index,
                (services, now) => ForceAsync(services, topic.Name, now, cancellationToken),
                cancellationToken
            ) ?? default
            : (await broker.Cluster.TransferLeaderAsync(topic.Name, index, null, isForced: false, cancellationToken)).Error;
        return failure.Code switch
        {
            ErrorCode.None => (KafkaError.None, null),
            ErrorCode.PreconditionFailed when isUnclean => (KafkaError.EligibleLeadersNotAvailable, failure.Detail),
            ErrorCode.PreconditionFailed => (KafkaError.PreferredLeaderNotAvailable, failure.Detail),
            _ => (failure.Code.ToAdminError(), failure.WithoutPaths().Detail),
        };
    }

    /// <summary>Elects an available replica, preferably one with all committed records. Never replaces a current leader.</summary>
    private static async ValueTask<Error?> ForceAsync(
        AdminServices services,
        string topic,
        PartitionImage partition,
        CancellationToken cancellationToken
    )
    {
        if (!partition.IsOffline)
        {
            return null;
        }

        NodeList available = partition
            .InSync.With(partition.EligibleLeaders)
            .With(partition.Replicas)
            .Where(node => services.Image.TryGetBroker(node, out BrokerImage? replica) && replica.MayLead);
        if (available.Count == 0)
        {
            return new Error(ErrorCode.PreconditionFailed, $"none of the replicas {partition.Replicas} is available");
        }

        Error error = (
            await services.Cluster.TransferLeaderAsync(topic, partition.Index.Value, available[0], isForced: true, cancellationToken)
        ).Error;
        return error.Code == ErrorCode.None ? null : error;
    }
}
