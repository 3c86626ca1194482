using System.Buffers;
using System.Text;
using Google.Protobuf;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Api.Reading;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Delayed;

/// <summary>The handlers of the calls for delayed messages.</summary>
internal sealed class DelayedService(
    BrokerPorts broker,
    PartitionChooser chooser,
    GrpcLimits limits,
    TimeProvider time,
    TransactionLookup transactions,
    QuotaGate quotas,
    PublishRecorder recorder
)
{
    private const int MaxListed = 10_000;

    public async ValueTask<Result<V1.DelayedPublishResponse>> PublishAsync(
        V1.DelayedPublishRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        PublishRecorder.SetTopic(http, request.Topic);
        if (request.Messages.Count is 0 || request.Messages.Count > limits.MaxPublishMessages)
        {
            throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"a publish must contain 1 to {limits.MaxPublishMessages} messages");
        }

        TopicImage topic = broker.Describe(request.Topic).OrThrowRpc();
        if (quotas.IsOn && await quotas.EnterAsync(http, QuotaResource.PublishRate, request.CalculateSize()) is { } exceeded)
        {
            throw GrpcErrors.Of(exceeded);
        }

        long started = recorder.Now;
        int keyless = chooser.Next(topic);
        (UnixMillis now, UnixMillis delaysFrom) = (UnixMillis.From(time), broker.Api.Delayed.Now);
        SortedDictionary<(int Partition, int Alone), List<int>> together = [];
        (UnixMillis DueAt, Range Batch, IdHash Id)[] messages = new (UnixMillis, Range, IdHash)[request.Messages.Count];
        using PooledBytes batches = new(0);
        using RecordBatchBuilder builder = new();
        for (int i = 0; i < messages.Length; i++)
        {
            V1.Message message = request.Messages[i].Message ?? new V1.Message();
            byte[] id = [];
            if (message.MessageId.Length > 0 && RecordId.Check(message.MessageId, out id) is { } bad)
            {
                throw GrpcErrors.Of(bad);
            }

            string scheduleKey = request.Messages[i].ScheduleKey;
            if (scheduleKey.Length > 0)
            {
                message.Headers.Add(new V1.Header { Key = DelayHeaders.ScheduleKey, Value = ByteString.CopyFromUtf8(scheduleKey) });
            }

            int partition =
                request.HasPartition ? request.Partition
                : message.HasKey ? topic.PartitionOf(message.Key.Span).Value
                // the partition of the replaced message
                : scheduleKey.Length > 0 ? topic.PartitionOf(Encoding.UTF8.GetBytes(scheduleKey)).Value
                : id.Length > 0 ? topic.PartitionOf(id).Value
                : keyless;
            if (!PartitionLookup.IsPartitionOf(topic, partition))
            {
                throw GrpcErrors.Of(PartitionLookup.Unknown(topic, partition));
            }

            (UnixMillis dueAt, int start) = (DueAt(request.Messages[i], delaysFrom), batches.Length);
            batches.Write(MessageConversion.Encode(builder, message, topic, now, id));
            messages[i] = (dueAt, start..batches.Length, id.Length > 0 ? IdHash.Of(id) : IdHash.None);
            (int, int) call = (partition, scheduleKey.Length > 0 && id.Length > 0 ? i : -1); // a duplicate must not replace a message
            if (!together.TryGetValue(call, out List<int>? places))
            {
                together[call] = places = [];
            }

            places.Add(i);
        }

        request.Messages.Clear(); // Drop these objects now, or every GC during the disk wait would move them.

        IDelayedRequests delayed = (await InAsync(request.Transaction, cancellationToken)).By(http.Caller());
        V1.PublishResult[] results = new V1.PublishResult[messages.Length];
        ErrorCode failure = ErrorCode.None;
        foreach (((int partition, _), List<int> places) in together)
        {
            DelayedMessage[] some =
            [
                .. places.Select(place => new DelayedMessage(messages[place].DueAt, batches.Memory[messages[place].Batch])
                {
                    Id = messages[place].Id,
                    IsRoutedByKey = !request.HasPartition,
                }),
            ];
            PublishReceipt receipt =
                request.HasPartition || request.Transaction is not null
                    ? await delayed.ScheduleAsync(new TopicPartition(topic.Id, new PartitionIndex(partition)), some)
                    : await DelayedPartitioner.ScheduleAsync(delayed, topic, new PartitionIndex(partition), some, now);
            if (!receipt.IsOk)
            {
                if (!request.ErrorsInResults || !ErrorCodes.IsRetriable(receipt.Error.Code))
                {
                    throw GrpcErrors.Of(receipt.Error);
                }

                failure = receipt.Error.Code;
                V1.PublishResult failed = new()
                {
                    Partition = partition,
                    Offset = Offset.None.Value,
                    Error = (V1.ErrorCode)failure,
                    Detail = http.ToExternal(receipt.Error).Detail,
                };
                places.ForEach(place => results[place] = failed);
                continue;
            }

            for (int i = 0; i < places.Count; i++)
            {
                StoredMessage stored = receipt.Find(i);
                results[places[i]] = new V1.PublishResult
                {
                    Partition = stored.MovedTo?.Value ?? partition,
                    Offset = stored.Offset.Value,
                    TimestampMs = stored.Timestamp.Value,
                    Duplicate = stored.IsDuplicate,
                };
            }
        }

        recorder.Record(PublishRecorder.Grpc, topic.Name, started, failure);
        return new V1.DelayedPublishResponse { Results = { results } };
    }

    public async ValueTask<Result<V1.DelayedListResponse>> ListAsync(V1.DelayedListRequest request, CancellationToken cancellationToken)
    {
        if (request.MaxMessages is < 0 or > MaxListed)
        {
            throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"max_messages must be 0 to {MaxListed}");
        }

        WaitingMessages waiting = (await ListPendingAsync(request, cancellationToken)).OrThrowRpc();
        return new V1.DelayedListResponse
        {
            Messages = { waiting.Messages.Select(static message => ToWire(message)) },
            Count = waiting.Count,
            Unavailable = { PartialResults.ToWire(broker.Image, waiting.Unavailable) },
        };
    }

    /// <summary>The messages as stored batches, which each protocol encodes in its own way.</summary>
    public async ValueTask<Result<WaitingMessages>> ListPendingAsync(V1.DelayedListRequest request, CancellationToken cancellationToken) =>
        request.HasPartition
            ? await broker.Api.Delayed.ListAsync(
                PartitionOf(request.Topic, request.Partition),
                new UnixMillis(request.AfterMs),
                new Offset(request.AfterOffset),
                request.MaxMessages,
                cancellationToken
            )
            : await ListTopicAsync(broker.Describe(request.Topic).OrThrowRpc(), request.MaxMessages, cancellationToken);

    /// <summary>The message as a stored batch.</summary>
    public ValueTask<Result<WaitingMessage>> FindAsync(V1.DelayedGetRequest request, CancellationToken cancellationToken) =>
        FindAsync(broker.Describe(request.Topic).OrThrowRpc(), request.ScheduleKey, request.Partition, request.Offset, cancellationToken);

    public async ValueTask<Result<V1.DelayedDescribeResponse>> DescribeAsync(
        V1.DelayedDescribeRequest request,
        CancellationToken cancellationToken
    )
    {
        TopicImage topic = broker.Describe(request.Topic).OrThrowRpc();
        DelayStats stats = (await broker.Api.Delayed.DescribeAsync(topic, cancellationToken)).OrThrowRpc();
        PartialResults.RequireAny(topic, stats.Unavailable);
        return new V1.DelayedDescribeResponse
        {
            Pending = stats.Pending,
            Delivered = stats.Delivered,
            LatenessP50Ms = stats.P50Millis,
            LatenessP99Ms = stats.P99Millis,
            LatenessMaxMs = stats.MaxMillis,
            Unavailable = { PartialResults.ToWire(broker.Image, stats.Unavailable) },
        };
    }

    public async ValueTask<Result<V1.DelayedGetResponse>> GetAsync(V1.DelayedGetRequest request, CancellationToken cancellationToken) =>
        new V1.DelayedGetResponse { Message = ToWire((await FindAsync(request, cancellationToken)).OrThrowRpc()) };

    public async ValueTask<Result<V1.DelayedCancelResponse>> CancelAsync(
        V1.DelayedCancelRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        IDelayedRequests delayed = (await InAsync(request.Transaction, cancellationToken)).By(http.Caller(), request);
        TopicImage topic = broker.Describe(request.Topic).OrThrowRpc();
        return await DelayedChanges.CancelAsync(
            request,
            topic,
            () => FindAsync(topic, request.ScheduleKey, request.Partition, request.Offset, cancellationToken),
            () =>
                ChangeAsync(
                    topic,
                    request.ScheduleKey,
                    request.Partition,
                    request.Offset,
                    (partition, offset) => delayed.CancelAsync(partition, offset, cancellationToken),
                    cancellationToken
                )
        );
    }

    public async ValueTask<Result<V1.DelayedMoveResponse>> MoveAsync(
        V1.DelayedMoveRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        UnixMillis deliverAt = InRange(request.DeliverAtMs);
        IDelayedRequests delayed = (await InAsync(request.Transaction, cancellationToken)).By(http.Caller(), request);
        TopicImage topic = broker.Describe(request.Topic).OrThrowRpc();
        return await DelayedChanges.MoveAsync(
            request,
            topic,
            deliverAt,
            broker.Api.Delayed.Now,
            () => FindAsync(topic, request.ScheduleKey, request.Partition, request.Offset, cancellationToken),
            () =>
                ChangeAsync(
                    topic,
                    request.ScheduleKey,
                    request.Partition,
                    request.Offset,
                    (partition, offset) => delayed.MoveAsync(partition, offset, deliverAt, cancellationToken),
                    cancellationToken
                )
        );
    }

    private async ValueTask<IDelayedRequests> InAsync(V1.Transaction? named, CancellationToken cancellationToken) =>
        await transactions.EnterAsync(named, cancellationToken) is { } transaction
            ? broker.Api.Delayed.In(transaction)
            : broker.Api.Delayed;

    private ValueTask<Result<WaitingMessage>> FindAsync(
        TopicImage topic,
        string scheduleKey,
        int partition,
        long offset,
        CancellationToken cancellationToken
    ) =>
        scheduleKey.Length > 0
            ? broker.Api.Delayed.FindAsync(topic, scheduleKey, cancellationToken)
            : broker.Api.Delayed.GetAsync(PartitionOf(topic.Name, partition), OffsetOf(offset), cancellationToken);

    private ValueTask<Error> ChangeAsync(
        TopicImage topic,
        string scheduleKey,
        int partition,
        long offset,
        Func<TopicPartition, Offset, ValueTask<Error>> change,
        CancellationToken cancellationToken
    ) =>
        scheduleKey.Length > 0
            ? broker.Api.Delayed.ChangeAsync(topic, scheduleKey, change, cancellationToken)
            : change(PartitionOf(topic.Name, partition), OffsetOf(offset));

    private static UnixMillis DueAt(V1.DelayedMessage message, UnixMillis now)
    {
        if (message is { DelayMs: not 0, DeliverAtMs: not 0 })
        {
            throw GrpcErrors.Of(ErrorCode.InvalidArgument, "a message can have deliver_at_ms or delay_ms, but not both");
        }

        return message.DelayMs != 0 ? new UnixMillis(now.Value + InRange(message.DelayMs).Value) : InRange(message.DeliverAtMs);
    }

    private static UnixMillis InRange(long millis) =>
        millis >= 0 && millis <= DeliveryTimes.Latest.Value
            ? new UnixMillis(millis)
            : throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"{millis} ms is not a time between the years 1970 and 9999");

    private static V1.DelayedMessage ToWire(in WaitingMessage waiting)
    {
        V1.Message message = MessageConversion.ToWire(waiting.Batch.Span);
        message.Partition = waiting.Partition.Value;
        message.Offset = waiting.Offset.Value;
        return new V1.DelayedMessage
        {
            Message = message,
            DeliverAtMs = waiting.DeliverAt.Value,
            ScheduleKey = Encoding.UTF8.GetString(DelayHeaders.ScheduleKeyOf(waiting.Batch.Span)),
            Producer = waiting.Producer ?? string.Empty,
        };
    }

    private async ValueTask<Result<WaitingMessages>> ListTopicAsync(TopicImage topic, int max, CancellationToken cancellationToken)
    {
        Result<WaitingMessages> waiting = await broker.Api.Delayed.ListAsync(topic, max, cancellationToken);
        return waiting.IsOk && topic.CheckAnyIncluded(waiting.Value.Unavailable) is { } offline ? offline : waiting;
    }

    private TopicPartition PartitionOf(string topic, int partition) =>
        PartitionLookup.Find(broker, topic, partition).OrThrowRpc().Partition;

    private static Offset OffsetOf(long offset) =>
        offset is >= 0 and < long.MaxValue / 4
            ? new Offset(offset)
            : throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"offset {offset} does not exist");
}
