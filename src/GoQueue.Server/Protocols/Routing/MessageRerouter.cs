using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>
/// Reroutes keyed messages that a leader rejected because this node did not yet know about added partitions (ADR 0020). Each message goes
/// to its key's current partition, after trying those that may already have stored it.
/// </summary>
internal sealed class MessageRerouter(IPartitionRequests partitions, IMetadataView metadata, TimeProvider time)
{
    private static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns whether the messages must be rerouted.</summary>
    public static bool NeedsRerouting(in PublishRequest request, in PublishReceipt receipt) =>
        request.KnownPartitions > 0 && receipt.Error.Code == ErrorCode.PreconditionFailed;

    /// <summary>Republishes a rejected batch. The resulting batches are sent sequentially to preserve per-key order.</summary>
    /// <param name="refused">The rejected request. The caller keeps ownership of its batch.</param>
    /// <param name="repeats">The messages that the rejection reported as already stored. They are resubmitted separately.</param>
    public async ValueTask<PublishReceipt> PublishAsync(PublishRequest refused, DeduplicatedMessage[]? repeats)
    {
        if (!(await WaitForPartitionsAsync(refused)).TryGet(out TopicImage? topic, out Error unknown))
        {
            return PublishReceipt.Refused(unknown.Code, unknown.Detail);
        }

        List<Part> parts = Sort(refused, topic, repeats ?? []);
        StoredMessage[] stored = new StoredMessage[parts.Sum(static part => part.Indexes.Count)];
        PublishReceipt weakest = default;
        int done = 0;
        foreach (Part part in parts)
        {
            using SharedBuffer batch = part.Batch;
            PublishRequest request = refused with
            {
                Partition = refused.Partition with { Partition = part.Partition },
                Batch = batch.Retain(),
                KnownPartitions = part.KnownPartitions,
            };
            PublishReceipt receipt = await partitions.PublishAsync(request);
            receipt = NeedsRerouting(request, receipt) ? await PublishAsync(request with { Batch = batch }, receipt.Duplicates) : receipt;
            if (!receipt.IsOk)
            {
                parts.Skip(done + 1).ToList().ForEach(static left => left.Batch.Release());
                return done == 0
                    ? receipt
                    : PublishReceipt.Refused(
                        ErrorCode.OutcomeUnknown,
                        $"partitions were added during the request, and only some of the messages were stored: {receipt.Error.Detail}"
                    );
            }

            weakest =
                done++ == 0
                    ? receipt
                    : receipt with
                    {
                        Replicas = Math.Min(weakest.Replicas, receipt.Replicas),
                        Flushed = weakest.Flushed && receipt.Flushed,
                    };
            for (int i = 0; i < part.Indexes.Count; i++)
            {
                StoredMessage message = receipt.Find(i);
                stored[part.Indexes[i]] = message with { MovedTo = message.MovedTo ?? part.Partition };
            }
        }

        return weakest with
        {
            Duplicates = null,
            Moved = stored,
        };
    }

    /// <summary>Waits until the metadata shows more partitions than the request knew.</summary>
    private async ValueTask<Result<TopicImage>> WaitForPartitionsAsync(PublishRequest refused)
    {
        using CancellationTokenSource timeout = new(MetadataTimeout, time);
        try
        {
            for (MetadataImage image = metadata.Image; ; image = await metadata.WaitForChangeAsync(image.Version, timeout.Token))
            {
                if (!image.TryGetTopic(refused.Partition.Topic, out TopicImage? topic))
                {
                    return new Error(ErrorCode.UnknownTopic, "the topic was deleted during the request");
                }

                if (topic.Partitions.Count > refused.KnownPartitions)
                {
                    return topic;
                }
            }
        }
        catch (OperationCanceledException)
        {
            return new Error(
                ErrorCode.MetadataUnavailable,
                $"partitions were added to the topic, but this node did not learn about them within {MetadataTimeout.TotalSeconds} s: nothing "
                    + "was stored"
            );
        }
    }

    private List<Part> Sort(in PublishRequest refused, TopicImage topic, DeduplicatedMessage[] repeats)
    {
        SortedDictionary<(PartitionIndex Partition, int Known), (RecordBatchBuilder Builder, List<int> Places)> open = [];
        PartitionIndex from = refused.Partition.Partition;
        RecordBatchHeader header = new(refused.Batch.Span);
        using (RecordBatchReader reader = RecordBatchReader.Open(refused.Batch.Span, RecordReadLimits.Default, out _))
        {
            int index = 0;
            foreach (Record record in reader)
            {
                PartitionIndex now =
                    !record.KeyIsNull ? topic.PartitionOf(record.Key)
                    : header.HasMessageIds && RecordId.TryGet(record, out ReadOnlySpan<byte> id) ? topic.PartitionOf(id)
                    : !header.ProducerId.IsNone && !header.IsTransactional ? topic.PartitionOf(header.ProducerEpoch)
                    : from;
                (PartitionIndex, int) partition =
                    Array.Exists(repeats, repeat => repeat.Index == index) ? (from, refused.KnownPartitions)
                    : now == from ? (from, topic.Partitions.Count)
                    : PreSplitPartitions.FirstOf(
                        topic,
                        now,
                        header.ProducerId.IsNone
                            ? TimeSpan.FromMilliseconds(topic.Settings.DeduplicationWindowMillis)
                            : PreSplitPartitions.ProducerWindow,
                        UnixMillis.From(time),
                        from
                    );
                if (!open.TryGetValue(partition, out (RecordBatchBuilder Builder, List<int> Places) part))
                {
                    open.Add(partition, part = (new RecordBatchBuilder(), []));
                    part.Builder.Reset(lane: header.Lane, isTransactional: header.IsTransactional);
                }

                Invariant.Check(
                    part.Builder.TryAppendCopy(record.Timestamp, record, [], [], int.MaxValue),
                    "a part of a batch is no larger than the batch"
                );
                part.Places.Add(index++);
            }
        }

        List<Part> parts = [];
        foreach (((PartitionIndex partition, int known), (RecordBatchBuilder builder, List<int> places)) in open)
        {
            using (builder)
            {
                if (header.HasMessageIds)
                {
                    builder.KeepMessageIds();
                }

                parts.Add(
                    new Part(
                        partition,
                        known,
                        header.ProducerId.IsNone
                            ? builder.Build()
                            : builder.Build(header.ProducerId, header.ProducerEpoch, header.BaseSequence),
                        places
                    )
                );
            }
        }

        return parts;
    }

    /// <param name="Indexes">The indexes of its messages in the rejected batch.</param>
    private sealed record Part(PartitionIndex Partition, int KnownPartitions, SharedBuffer Batch, List<int> Indexes);
}
