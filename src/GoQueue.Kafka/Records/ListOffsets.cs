using GoQueue.Broker.Operations;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

/// <summary>Finds the offsets of a partition's start, its end, or a timestamp.</summary>
internal sealed class ListOffsetsApi(IKafkaBroker broker, ClientNames names)
{
    private const long Latest = -1;
    private const long Earliest = -2;
    private const long MaxTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LatestTiered = -5;
    private const long EarliestPendingUpload = -6;

    public async ValueTask HandleAsync(ListOffsetsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        Dictionary<(string, int), int> counts = request
            .Topics.SelectMany(static topic => topic.Partitions.Select(one => (topic.Name, one.Index)))
            .CountBy(static key => key)
            .ToDictionary();
        ListOffsetsResponse.Topic[] topics = new ListOffsetsResponse.Topic[request.Topics.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            ListOffsetsRequest.Topic asked = request.Topics[i];
            KafkaError topicError = names.Find(asked.Name, AccessActions.Describe, out TopicImage? topic);
            ListOffsetsResponse.Partition[] partitions = new ListOffsetsResponse.Partition[asked.Partitions.Length];
            for (int j = 0; j < partitions.Length; j++)
            {
                ListOffsetsRequest.Partition one = asked.Partitions[j];
                KafkaError error =
                    topic is null ? topicError
                    : counts[(asked.Name, one.Index)] > 1 ? KafkaError.InvalidRequest
                    : Validate(topic, one, to.Version);
                TopicPartition partition = new(topic?.Id ?? default, new PartitionIndex(one.Index));
                Found found =
                    error == KafkaError.None ? await FindAsync(partition, one.Time, request.Isolation == 1, cancellationToken) : new(error);
                partitions[j] = new ListOffsetsResponse.Partition
                {
                    Index = one.Index,
                    Error = found.Error == KafkaError.OffsetNotAvailable && to.Version < 5 ? KafkaError.LeaderNotAvailable : found.Error,
                    Time = found.Time,
                    Offset = found.Offset.Value,
                    LeaderEpoch = found.Offset.IsNone ? -1 : broker.LocalReplicas.EpochAt(partition, found.Offset).Value,
                };
            }

            topics[i] = new ListOffsetsResponse.Topic { Name = asked.Name, Partitions = partitions };
        }

        new ListOffsetsResponse { Topics = topics }.Write(to);
    }

    private static KafkaError Validate(TopicImage topic, ListOffsetsRequest.Partition asked, short version)
    {
        int firstVersion = asked.Time switch
        {
            >= Earliest => 0,
            MaxTimestamp => 7,
            EarliestLocal => 8,
            LatestTiered => 9,
            EarliestPendingUpload => 11,
            _ => int.MaxValue,
        };
        if (version < firstVersion)
        {
            return KafkaError.UnsupportedVersion;
        }

        if ((uint)asked.Index >= (uint)topic.Partitions.Count)
        {
            return KafkaError.UnknownTopicOrPartition;
        }

        int epoch = topic.Partitions[asked.Index].LeaderEpoch.Value;
        return asked.KnownEpoch < 0 || asked.KnownEpoch == epoch ? KafkaError.None
            : asked.KnownEpoch < epoch ? KafkaError.FencedLeaderEpoch
            : KafkaError.UnknownLeaderEpoch;
    }

    private async ValueTask<Found> FindAsync(TopicPartition partition, long time, bool isReadCommitted, CancellationToken cancellationToken)
    {
        Result<PartitionOffsets> offsets =
            time == Latest
                ? await broker.Partitions.MessageRangeAsync(partition, cancellationToken)
                : await broker.Partitions.OffsetsAsync(partition, cancellationToken);
        if (!offsets.TryGet(out PartitionOffsets range, out Error error))
        {
            return new(error.Code.ToKafka());
        }

        Offset end = isReadCommitted ? range.LastStable : range.HighWatermark;
        return time switch
        {
            Latest => new(KafkaError.None, end),
            <= EarliestLocal when broker.Image.TryGetTopic(partition.Topic, out TopicImage? topic) && topic.Settings.Tiered =>
                FindTierBoundary(partition, time),
            Earliest or EarliestLocal => new(KafkaError.None, range.LogStart),
            LatestTiered or EarliestPendingUpload => new(KafkaError.None), // as in Kafka without tiered storage
            MaxTimestamp => await FindMaxTimestampAsync(partition, end, cancellationToken),
            _ => await FindTimestampAsync(partition, time, end, cancellationToken),
        };
    }

    private Found FindTierBoundary(TopicPartition partition, long time) =>
        !broker.Tiering.Describe(partition).TryGet(out PartitionTierStatus? tier, out Error error) ? new(error.Code.ToKafka())
        : time == EarliestLocal ? new(KafkaError.None, Offset.Max(tier.LogStart, tier.LocalStart))
        : time == LatestTiered ? new(KafkaError.None, new Offset(tier.TieredEnd.Value - 1)) // -1 before the first upload
        : new(KafkaError.None, Offset.Max(tier.LogStart, tier.TieredEnd));

    /// <summary>Bisects over timestamps. The maximum of the time index is not usable, because it includes state records.</summary>
    private async ValueTask<Found> FindMaxTimestampAsync(TopicPartition partition, Offset end, CancellationToken cancellationToken)
    {
        Found best = await FindTimestampAsync(partition, 0, end, cancellationToken);
        long highest = long.MaxValue;
        while (!best.Offset.IsNone && best.Time < highest)
        {
            long middle = highest - ((highest - best.Time) / 2);
            Found later = await FindTimestampAsync(partition, middle, end, cancellationToken);
            (best, highest) = later is { Error: KafkaError.None, Offset.IsNone: true } ? (best, middle - 1) : (later, highest);
        }

        return best;
    }

    private async ValueTask<Found> FindTimestampAsync(TopicPartition partition, long time, Offset end, CancellationToken cancellationToken)
    {
        Result<Offset> found = await broker.Partitions.OffsetForTimeAsync(partition, new UnixMillis(time), cancellationToken);
        if (!found.TryGet(out Offset offset, out Error error) || offset.IsNone || offset >= end)
        {
            return new(error.Code.ToKafka());
        }

        using FetchResult read = await broker.Partitions.FetchAsync(
            new Broker.Operations.FetchRequest(partition, offset, 1, TimeSpan.Zero) { MayReadUncommitted = true },
            cancellationToken
        );
        long timestamp = read.Slices.Count == 0 ? -1 : TimeIn(read.Slices[0].Span, offset);
        return timestamp >= time ? new(KafkaError.None, offset, timestamp) : new(KafkaError.OffsetNotAvailable); // removed meanwhile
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
