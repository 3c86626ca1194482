using System.Collections.Concurrent;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Deduplicates messages whose key has moved because partitions were added. The ids stay in the previous owner of the key, so for one
/// deduplication window the new owner's leader asks that partition before it appends (ADR 0025). For a unique job it always asks.
/// Thread-safe.
/// </summary>
internal sealed class MovedMessageIds(IMetadataLog metadata, PartitionTable partitions, Func<IPartitionRoutes> routes, TimeProvider time)
{
    /// <summary>The tolerated clock skew for the time at which partitions were added.</summary>
    private const long ClockSkewMillis = 60_000;

    private const int MaxQueued = 10_000;

    private static readonly TimeSpan MetadataWait = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();

    /// <summary>Completes when a partition's last queued publish has entered the partition loop. Changed under the lock.</summary>
    private readonly ConcurrentDictionary<TopicPartition, Task> lastQueued = new();
    private volatile int queued; // changed under the lock

    public void AddOperations(OperationTable operations) =>
        operations.Add(OperationKind.FindMessageIds, call =>
            MessageIdQuery.Read(call.Body) is { } query ? RespondAsync(call.Partition, query) : call.RejectAsync()
        );

    /// <summary>Returns whether a publish needs a lookup, or must not overtake a publish that does.</summary>
    public bool Concerns(in PublishRequest request) =>
        (queued > 0 && lastQueued.ContainsKey(request.Partition))
        || (
            HasIds(request.Batch.Span)
            && Grown(request.Partition.Topic) is { } topic
            && (IsRecent(topic) || IdsOf(request.Batch.Span).Exists(static one => one.Token != 0))
        );

    /// <summary>Publishes a batch without its duplicates. Lookups run concurrently, but batches keep their order.</summary>
    public async ValueTask<PublishReceipt> PublishAsync(PartitionLoop loop, PublishRequest request)
    {
        TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task previous;
        lock (gate)
        {
            if (queued == MaxQueued)
            {
                request.Batch.Release();
                return PublishReceipt.Refused(ErrorCode.Overloaded, $"{MaxQueued} batches are already waiting for message id lookups");
            }

            queued++;
            previous = lastQueued.GetValueOrDefault(request.Partition, Task.CompletedTask);
            lastQueued[request.Partition] = entered.Task;
        }

        ValueTask<PublishReceipt> published;
        try
        {
            Result<Dictionary<IdHash, DeduplicatedMessage>?> found = await FindAsync(request.Partition, IdsOf(request.Batch.Span));
            await previous;
            if (!found.IsOk)
            {
                request.Batch.Release();
                return PublishReceipt.Refused(found.Error.Code, found.Error.Detail);
            }

            published = loop.Publish(request.Batch, request.Acks, knownPartitions: request.KnownPartitions, moved: found.Value);
        }
        finally
        {
            lock (gate)
            {
                lastQueued.TryRemove(KeyValuePair.Create(request.Partition, entered.Task));
                queued--;
            }

            entered.SetResult();
        }

        return await published;
    }

    /// <summary>Returns the originals that previous owners have stored, or null if there are none. Errors: MetadataUnavailable.</summary>
    public async ValueTask<Result<Dictionary<IdHash, DeduplicatedMessage>?>> FindAsync(
        TopicPartition partition,
        IEnumerable<(IdHash Id, long Token, byte[] RoutingKey)> messages
    )
    {
        Dictionary<IdHash, DeduplicatedMessage>? originals = null;
        if (Grown(partition.Topic) is not { } topic)
        {
            return originals;
        }

        long since = WindowStart(topic);
        IEnumerable<IGrouping<PartitionIndex, (IdHash Id, long Token)>> byOwner =
            from message in messages
            let token = topic.Settings.JobHistoryMillis > 0 ? message.Token : 0
            where (token != 0 || IsRecent(topic)) && topic.PartitionOf(message.RoutingKey) == partition.Partition
            from owner in KeyOwners.Previous(topic, message.RoutingKey, token == 0 ? since : 0)
            group (message.Id, token) by owner;
        foreach (IGrouping<PartitionIndex, (IdHash Id, long Token)> ids in byOwner)
        {
            MessageIdQuery query = new(topic.Partitions.Count, [.. ids.Select(static one => one.Id)])
            {
                Tokens = ids.Any(static one => one.Token != 0) ? [.. ids.Select(static one => one.Token)] : [],
            };
            using OperationReply reply = await routes()
                .OperateAsync(new TopicPartition(topic.Id, ids.Key), query.ToOperation(), CancellationToken.None);
            if (query.ReadReply(reply.Body.Span) is not { } found)
            {
                return new Error(
                    ErrorCode.MetadataUnavailable,
                    $"partition {ids.Key}, which owned the key until recently, cannot check the message id: {reply.Error.Detail}"
                );
            }

            foreach (DeduplicatedMessage original in found)
            {
                (originals ??= [])[query.Ids[original.Index]] = original with { Partition = ids.Key };
            }
        }

        return originals;
    }

    /// <summary>
    /// Responds after this partition has learned about the added partitions. From then on it rejects the moved keys, so an original cannot
    /// arrive after the lookup.
    /// </summary>
    private async ValueTask<OperationReply> RespondAsync(PartitionLoop loop, MessageIdQuery query)
    {
        MetadataImage image = metadata.Image;
        while (image.TryGetTopic(loop.Partition.Topic, out TopicImage? topic) && topic.Partitions.Count < query.Partitions)
        {
            if (
                !await metadata.TryReachAsync(image.Version + 1, MetadataWait, time, CancellationToken.None)
                || metadata.Image.Version == image.Version
            )
            {
                return OperationReply.Refused(ErrorCode.MetadataUnavailable, "its leader does not know the added partitions yet");
            }

            image = metadata.Image;
        }

        await partitions.ReachedAsync(image.Version);
        LeaderEpoch epoch = loop.LeadingEpoch;
        Result<Result<List<DeduplicatedMessage>>> read = await JobHistoryReader.QueryAsync(loop, time, history => Find(history, query));
        Result<List<DeduplicatedMessage>> found = read.IsOk ? read.Value : read.Error;
        Error error =
            found.IsOk && found.Value.Count + query.Tokens.Count > 0 ? await ScheduleTable.CheckCommittedAsync(loop, epoch) : found.Error;
        return error.Code == ErrorCode.None
            ? await ScheduleTable.ReplyIfLeaderAsync(loop, epoch, MessageIdQuery.Reply(found.Value))
            : OperationReply.Refused(error);
    }

    private static Result<List<DeduplicatedMessage>> Find(JobHistoryReader history, MessageIdQuery query)
    {
        Dictionary<int, long> tokens = query.Tokens.Index().Where(static one => one.Item != 0).ToDictionary();
        List<DeduplicatedMessage> found = history.Loop.FindIds([.. query.Ids], null).FindAll(one => !tokens.ContainsKey(one.Index));
        if (tokens.Count == 0)
        {
            return found;
        }

        Result<List<DeduplicatedMessage>> unique = UniqueJobs.FindOriginals(history, query.Ids, tokens);
        return unique.IsOk ? found.Concat(unique.Value).ToList() : unique;
    }

    private bool IsRecent(TopicImage topic) =>
        topic.Settings.DeduplicationWindowMillis > 0 && topic.Partitions[^1].Origin?.AddedAt.Value >= WindowStart(topic);

    /// <summary>Returns the topic if a previous owner of a key can have an original.</summary>
    private TopicImage? Grown(TopicId id) =>
        metadata.Image is { Level: >= FeatureLevel.MovedMessageIds } image
        && image.TryGetTopic(id, out TopicImage? topic)
        && topic.Partitions[^1].Origin is not null
        && (topic.Settings.JobHistoryMillis > 0 || IsRecent(topic))
            ? topic
            : null;

    /// <summary>An id is remembered for up to a sixteenth longer than the window.</summary>
    private long WindowStart(TopicImage topic) =>
        UnixMillis.From(time).Value - (topic.Settings.DeduplicationWindowMillis * 17 / 16) - ClockSkewMillis;

    private static bool HasIds(ReadOnlySpan<byte> batch) =>
        batch.Length >= RecordBatchLayout.HeaderSize
        && new RecordBatchHeader(batch) is { HasMessageIds: true, RecordCount: <= BatchIds.MaxRecords };

    /// <summary>A malformed batch has no ids; the partition rejects it.</summary>
    private static List<(IdHash Id, long Token, byte[] RoutingKey)> IdsOf(ReadOnlySpan<byte> batch)
    {
        List<(IdHash, long, byte[])> ids = [];
        using RecordBatchReader reader = RecordBatchReader.Open(HasIds(batch) ? batch : [], RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            if (RecordId.TryGet(record, out ReadOnlySpan<byte> id))
            {
                ids.Add((IdHash.Of(id), UniqueJob.TokenOf(record), RoutingKeys.Of(record).ToArray()));
            }
        }

        return ids;
    }
}
