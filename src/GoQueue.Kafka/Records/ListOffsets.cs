using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

internal sealed partial class ListOffsetsRequest
{
    private const long Latest = -1;
    private const long Earliest = -2;
    private const long LargestTimestamp = -3;
    private const long EarliestHere = -4;

    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        ListOffsetsResponse.Topic[] topics = new ListOffsetsResponse.Topic[Topics.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            Topic asked = Topics[i];
            KafkaError error = names.Find(asked.Name, AccessActions.Describe, out TopicImage? topic);
            ListOffsetsResponse.Partition[] partitions = new ListOffsetsResponse.Partition[asked.Partitions.Length];
            for (int j = 0; j < partitions.Length; j++)
            {
                Partition one = asked.Partitions[j];
                Found found =
                    error == KafkaError.None
                        ? await FindAsync(broker.Partitions, new TopicPartition(topic!.Id, new PartitionIndex(one.Index)), one.Time, gone)
                        : new Found(error);
                partitions[j] = new ListOffsetsResponse.Partition
                {
                    Index = one.Index,
                    Error = found.Error,
                    Time = found.Time,
                    Offset = found.Offset.Value,
                };
            }

            topics[i] = new ListOffsetsResponse.Topic { Name = asked.Name, Partitions = partitions };
        }

        new ListOffsetsResponse { Topics = topics }.Write(to);
    }

    private async ValueTask<Found> FindAsync(IPartitionRequests partitions, TopicPartition partition, long time, CancellationToken gone)
    {
        if (time is Latest or Earliest or EarliestHere)
        {
            return !(await partitions.MessageRangeAsync(partition, gone)).TryGet(out PartitionOffsets range, out Error unknown)
                ? new Found(unknown.Code.ToKafka())
                : new Found(
                    KafkaError.None,
                    time != Latest ? range.LogStart
                        : Isolation == 1 ? await CommittedEnd.FindAsync(partitions, partition, range.LogStart, range.LastStable, gone)
                        : range.HighWatermark
                );
        }

        if (time < 0)
        {
            return new Found(time == LargestTimestamp ? KafkaError.UnsupportedVersion : KafkaError.None);
        }

        Result<Offset> found = await partitions.OffsetForTimeAsync(partition, new UnixMillis(time), gone);
        return !found.TryGet(out Offset offset, out Error error) ? new Found(error.Code.ToKafka())
            : offset.IsNone ? new Found(KafkaError.None)
            : new Found(KafkaError.None, offset, await TimeOfAsync(partitions, partition, offset, gone));
    }

    private static async ValueTask<long> TimeOfAsync(
        IPartitionRequests partitions,
        TopicPartition partition,
        Offset offset,
        CancellationToken gone
    )
    {
        using FetchResult read = await partitions.FetchAsync(
            new Broker.Operations.FetchRequest(partition, offset, 1, TimeSpan.Zero) { MayReadUncommitted = true },
            gone
        );
        return read.Slices.Count == 0 ? -1 : TimeIn(read.Slices[0].Span, offset);
    }

    private static long TimeIn(ReadOnlySpan<byte> batches, Offset offset)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                if (record.Offset >= offset)
                {
                    return record.Timestamp.Value;
                }
            }
        }

        return -1;
    }

    /// <summary>The result of an offset lookup. If nothing matches, the offset and time are -1 and there is no error.</summary>
    private readonly record struct Found(KafkaError Error, Offset Offset, long Time = -1)
    {
        public Found(KafkaError error)
            : this(error, Offset.None) { }
    }
}
