using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

internal sealed partial class OffsetForLeaderEpochRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        OffsetForLeaderEpochResponse.Topic[] topics = new OffsetForLeaderEpochResponse.Topic[Topics.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            Topic asked = Topics[i];
            KafkaError error = names.Find(asked.Name, AccessActions.Describe, out TopicImage? topic);
            OffsetForLeaderEpochResponse.Partition[] partitions = new OffsetForLeaderEpochResponse.Partition[asked.Partitions.Length];
            for (int j = 0; j < partitions.Length; j++)
            {
                partitions[j] =
                    error == KafkaError.None
                        ? await FindAsync(broker, topic!.Id, asked.Partitions[j], cancellationToken)
                        : new OffsetForLeaderEpochResponse.Partition { Error = error, Index = asked.Partitions[j].Index };
            }

            topics[i] = new OffsetForLeaderEpochResponse.Topic { Name = asked.Name, Partitions = partitions };
        }

        new OffsetForLeaderEpochResponse { Topics = topics }.Write(to);
    }

    /// <summary>
    /// Finds the end offset of a leader epoch by fetching at the maximum offset. The resulting truncation error contains the divergence
    /// point, which is the end of the epoch.
    /// </summary>
    private static async ValueTask<OffsetForLeaderEpochResponse.Partition> FindAsync(
        IKafkaBroker broker,
        TopicId topic,
        Partition asked,
        CancellationToken cancellationToken
    )
    {
        Broker.Operations.FetchRequest beyond = new(
            new TopicPartition(topic, new PartitionIndex(asked.Index)),
            new Offset(long.MaxValue),
            1,
            TimeSpan.Zero
        )
        {
            KnownEpoch = asked.KnownEpoch < 0 ? null : new LeaderEpoch(asked.KnownEpoch),
            LastEpoch = new LeaderEpoch(Math.Max(0, asked.Epoch)),
        };
        using FetchResult response = await broker.Partitions.FetchAsync(beyond, cancellationToken);

        // A Kafka partition starts in epoch 0, so applications commit that epoch. Here it precedes the partition and proves no truncation.
        bool predatesLog =
            asked.Epoch == 0
            && broker.LocalReplicas.EpochAt(beyond.Partition, response.NextOffset) > LeaderEpoch.Zero
            && broker.LocalReplicas.EpochAt(beyond.Partition, new Offset(response.NextOffset.Value - 1)) != LeaderEpoch.Zero;
        return response.Error.Code == ErrorCode.LogTruncated
            ? new OffsetForLeaderEpochResponse.Partition
            {
                Index = asked.Index,
                Epoch = response.LastEpoch.Value,
                End = (predatesLog ? response.HighWatermark : response.NextOffset).Value,
            }
            : new OffsetForLeaderEpochResponse.Partition { Index = asked.Index, Error = response.Error.Code.ToKafka() };
    }
}
