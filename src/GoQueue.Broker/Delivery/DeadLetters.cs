using System.Text;
using GoQueue.Broker.Maintenance;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Moves messages to their dead-letter topic, which is created on demand with the same partition count. Uses one
/// <see cref="DeadLetterBatcher"/> per partition.
/// </summary>
internal sealed class DeadLetters(
    IMetadataLog metadata,
    ITopicRequests topics,
    ITransactionRequests transactions,
    Func<IPartitionRequests> routes,
    TimeProvider time
) : IDeadLetters
{
    private readonly Dictionary<string, Task<Result<TopicImage>>> creating = [];
    private readonly PrunedMap<TopicPartition, DeadLetterBatcher> batchers = new(
        (id, batcher) => !metadata.Image.TryGetPartition(id, out _)
    );

    internal int PartitionCount => batchers.Count;

    public async ValueTask<Error> MoveAsync(ILeaderPartition source, DeadLetterRun messages)
    {
        if (!metadata.Image.TryGetTopic(source.Partition.Topic, out TopicImage? topic))
        {
            return new Error(ErrorCode.UnknownTopic, $"topic {source.Partition.Topic} is deleted");
        }

        // Queued before anything is awaited, so that the dead-letter topic gets the messages in the order of the calls.
        return await BatcherOf(source.Partition).MoveAsync(source, topic, messages);
    }

    public void TakeOver(ILeaderPartition source, IReadOnlyList<ProducerIdentity> open)
    {
        if (open.Count > 0)
        {
            _ = BatcherOf(source.Partition).TakeOverAsync(open);
        }
    }

    /// <summary>Stores copies in the transaction.</summary>
    internal async ValueTask<Error> CopyAsync(
        ILeaderPartition source,
        TopicImage topic,
        TopicImage target,
        DeadLetterRun messages,
        ProducerIdentity transaction
    )
    {
        TopicPartition to = PartitionFor(source.Partition, target);
        MessageRun run = messages.Run;
        Origin origin = new(
            topic.Name,
            source.Partition.Partition,
            messages.Group,
            run.History.Failures,
            messages.Reason,
            UnixMillis.From(time)
        );
        if (source.StableEnd < run.End)
        {
            // A new leader sees rejections in the log before it knows the high watermark. An empty read would wrongly suggest that the
            // messages were deleted.
            return new Error(ErrorCode.OffsetNotAvailable, $"partition {source.Partition} cannot be read up to offset {run.End} yet");
        }

        Offset next = run.First;
        while (next < run.End)
        {
            using FetchResult read = await source.FetchAsync(
                new FetchRequest(source.Partition, next, 1, TimeSpan.Zero),
                CancellationToken.None
            );
            if (read.Error.Code == ErrorCode.OffsetOutOfRange || (read.IsOk && read.Slices.Count == 0))
            {
                return default; // already deleted by retention
            }

            if (!read.IsOk)
            {
                return read.Error;
            }

            List<Task<PublishReceipt>> storing = Copies(read, next, run, origin, target.Settings.MaxMessageBytes, transaction)
                .ConvertAll(copy => routes().PublishAsync(new PublishRequest(to, copy, Acks.All)).AsTask());
            Error failed = default;
            foreach (Task<PublishReceipt> one in storing)
            {
                PublishReceipt stored = await one;
                failed = stored.IsOk ? failed : stored.Error;
            }

            if (failed.Code != ErrorCode.None)
            {
                return failed;
            }

            next = read.NextOffset;
        }

        return default;
    }

    /// <summary>Returns the name of the dead-letter topic that a group uses for a topic.</summary>
    internal static string TargetOf(MetadataImage image, string topic, string group) =>
        image.TryGetGroup(group, out GroupImage? found)
        && found.Settings?.DeadLetterTopic is { } own
        && own != topic
        && TenantName.Of(own) == TenantName.Of(topic)
            ? own
            : DeadLetterTopic.Of(topic);

    internal static TopicPartition PartitionFor(TopicPartition source, TopicImage target) =>
        new(target.Id, new PartitionIndex(source.Partition.Value % target.Partitions.Count));

    private DeadLetterBatcher BatcherOf(TopicPartition partition) =>
        batchers.GetOrAdd(
            partition,
            static (id, parts) => new DeadLetterBatcher(id, parts.Letters, parts.Transactions, parts.Metadata),
            (Letters: this, Transactions: transactions, Metadata: metadata)
        );

    /// <summary>
    /// Gets or creates the dead-letter topic. Concurrent callers await the creation, because a topic is visible shortly before it accepts
    /// messages.
    /// </summary>
    internal async ValueTask<Result<TopicImage>> GetOrCreateTopicAsync(TopicImage source, string name)
    {
        Task<Result<TopicImage>>? made;
        lock (creating)
        {
            if (!creating.TryGetValue(name, out made))
            {
                if (topics.Describe(name) is { IsOk: true } known)
                {
                    return known;
                }

                creating.Add(name, made = CreateTopicAsync(source, name));
            }
        }

        try
        {
            return await made;
        }
        finally
        {
            lock (creating)
            {
                creating.Remove(name);
            }
        }
    }

    private async Task<Result<TopicImage>> CreateTopicAsync(TopicImage source, string name)
    {
        // Quotas exempt only the default dead-letter topic, because groups can name any number of others.
        CreateTopic request = CreateTopic.ForDeadLettersOf(source) with
        {
            Name = name,
            Creator = source.Creator,
            IsForDeadLettering = name == DeadLetterTopic.Of(source.Name),
        };
        Result<TopicImage> made = await topics.CreateAsync(request, CancellationToken.None);
        return made.Error.Code == ErrorCode.TopicAlreadyExists ? topics.Describe(name) : made;
    }

    /// <summary>Builds one batch per message, so that a maximum-size message fits.</summary>
    private static List<SharedBuffer> Copies(
        FetchResult read,
        Offset from,
        MessageRun run,
        Origin origin,
        int maxBytes,
        ProducerIdentity transaction
    )
    {
        List<SharedBuffer> copies = [];
        using RecordBatchBuilder builder = new();
        foreach (BufferSlice slice in read.Slices)
        {
            ReadOnlySpan<byte> rest = slice.Span;
            while (rest.Length >= RecordBatchLayout.HeaderSize)
            {
                RecordBatchHeader header = new(rest);
                using RecordBatchReader reader = RecordBatchReader.Open(rest[..(int)header.TotalSize], RecordReadLimits.Default, out _);
                if (!header.IsControl)
                {
                    foreach (Record record in reader)
                    {
                        if (record.Offset >= from && record.Offset < run.End)
                        {
                            builder.Reset(lane: header.Lane, isTransactional: true);
                            bool fits = builder.TryAppend(
                                origin.Now,
                                record.Key,
                                record.KeyIsNull,
                                record.Value,
                                record.ValueIsNull,
                                origin.HeadersOf(record),
                                Math.Max(maxBytes, TopicSettings.LargestMessageBytes)
                            );
                            Invariant.Check(fits, "a stored message fits the largest batch, with the headers added");
                            copies.Add(builder.Build(transaction.Id, transaction.Epoch, -1));
                        }
                    }
                }

                rest = rest[(int)header.TotalSize..];
            }
        }

        return copies;
    }

    private readonly record struct Origin(string Topic, PartitionIndex Partition, string Group, int Attempts, string Reason, UnixMillis Now)
    {
        public RecordHeader[] HeadersOf(in Record record)
        {
            List<RecordHeader> headers = [];
            foreach (RecordHeaderView header in record.Headers)
            {
                string key = Encoding.UTF8.GetString(header.Key);
                if (key != RecordTtl.HeaderName) // drop the TTL so that the message remains available for inspection
                {
                    headers.Add(new RecordHeader(key, header.Value.ToArray(), header.ValueIsNull));
                }
            }

            Add(headers, "goqueue-dlq-reason", Reason);
            Add(headers, "goqueue-dlq-attempts", Attempts.ToString());
            Add(headers, "goqueue-dlq-group", TenantName.Unqualified(Group)); // consumers see names without the tenant prefix
            Add(headers, "goqueue-dlq-source", $"{TenantName.Unqualified(Topic)}/{Partition}/{record.Offset}");
            Add(headers, "goqueue-dlq-published", record.Timestamp.ToString());
            return [.. headers];
        }

        private static void Add(List<RecordHeader> headers, string key, string value) =>
            headers.Add(new RecordHeader(key, Encoding.UTF8.GetBytes(value), false));
    }
}
