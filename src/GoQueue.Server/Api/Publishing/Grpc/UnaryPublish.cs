using System.Buffers;
using System.Runtime.InteropServices;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>
/// Handles one unary publish: parses the request, packs the messages into batches, publishes them and returns a result per message. Each
/// partition gets one batch, or more if the priority changes or a batch fills up. Reused across calls, so a single-message publish barely
/// allocates.
/// </summary>
/// <remarks>Messages of one partition are stored in the order of the request.</remarks>
internal sealed class UnaryPublish : IDisposable
{
    private const int KnownBits = 14; // enough bits for the maximum partition count

    private readonly PublishRequestParser request = new();
    private readonly RecordBatchBuilder builder = new();
    private readonly List<PublishedBatch> batches = [];
    private long[] order = [];
    private byte[] message = [];
    private int messageBytes;

    public ReadOnlySpan<PublishedBatch> Batches => CollectionsMarshal.AsSpan(batches);

    public ReadOnlySpan<PublishedMessage> Messages => CollectionsMarshal.AsSpan(request.Messages);

    public Acks Acks { get; private set; }

    /// <summary>The size of the serialized request.</summary>
    public int RequestBytes => messageBytes;

    /// <summary>The internal name; null until the request is parsed.</summary>
    public string? Topic { get; private set; }

    /// <summary>Copies the request, whose bytes belong to the transport.</summary>
    public void Take(in ReadOnlySequence<byte> request)
    {
        messageBytes = (int)request.Length;
        message = ArrayPool<byte>.Shared.Rent(messageBytes);
        request.CopyTo(message);
    }

    /// <summary>Parses the request and builds the batches. Returns an error if the whole request is rejected.</summary>
    /// <param name="access">The caller's authorization; null allows everything.</param>
    public Error? Prepare(ITopicRequests topics, StreamAccess? access, GrpcLimits limits, PartitionChooser chooser, UnixMillis now)
    {
        if (!request.TryParse(new ReadOnlySequence<byte>(message, 0, messageBytes), limits.MaxPublishMessages))
        {
            return request.HasTooManyHeaders
                ? ListLimits.TooLong("headers", ListLimits.MaxTotalEntries)
                : new Error(ErrorCode.MalformedRequest, "the request is not a valid PublishRequest");
        }

        if (request.Messages.Count is 0 || request.Messages.Count > limits.MaxPublishMessages)
        {
            return new Error(ErrorCode.InvalidArgument, $"a publish must contain 1 to {limits.MaxPublishMessages} messages");
        }

        if (!WireAcks.TryParse(request.Acks, out Acks acks))
        {
            return new Error(ErrorCode.InvalidArgument, $"acks {request.Acks}: use NONE (1), LEADER (2) or ALL (3)");
        }

        if (request.Transaction is not null && acks != Acks.All)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                "transactional messages must be stored on every in-sync replica: omit acks, or use ALL (3)"
            );
        }

        Acks = acks;
        string name = Topic = access?.ToInternal(request.Topic) ?? request.Topic;
        AccessPolicy? decided = null;
        if (
            (access?.Authorize(name, ref decided) ?? access?.AuthorizeTransaction(request.Transaction?.Id ?? ProducerId.None)) is { } denied
        )
        {
            return denied;
        }

        if (!topics.Describe(name).TryGet(out TopicImage? topic, out Error error))
        {
            return error;
        }

        if (request.Partition is { } asked && !PartitionLookup.IsPartitionOf(topic, asked))
        {
            return PartitionLookup.Unknown(topic, asked);
        }

        UsesAppendTime = topic.Settings.TimestampType == TimestampType.Append;
        Pack(topic, Order(topic, chooser.Next(topic), now), now);
        return null;
    }

    /// <summary>Whether the leader replaces message timestamps with the append time.</summary>
    public bool UsesAppendTime { get; private set; }

    /// <summary>Submits all batches in order.</summary>
    /// <param name="mayBeLeft">
    /// The call has a deadline, so results may never be awaited. They are converted to tasks, which can be abandoned safely.
    /// </param>
    public void Send(IPartitionRoutes partitions, bool mayBeLeft)
    {
        Span<PublishedBatch> all = CollectionsMarshal.AsSpan(batches);
        OrderedPublisher? publisher = null;
        for (int i = 0; i < all.Length; i++)
        {
            ref PublishedBatch batch = ref all[i];
            SharedBuffer bytes = batch.Bytes!.Retain(); // keep a reference until completion, in case of rerouting
            bool isLast = i + 1 == all.Length || all[i + 1].Partition != batch.Partition; // batches are sorted by partition
            bool isOnly = isLast && (i == 0 || all[i - 1].Partition != batch.Partition);
            PublishRequest request = new(batch.Partition, bytes, Acks) { KnownPartitions = batch.KnownPartitions };
            ValueTask<PublishReceipt> response = isOnly
                ? partitions.PublishAsync(request)
                : new((publisher ??= new OrderedPublisher(partitions)).PublishAsync(request, isLast));
            batch.Completion = mayBeLeft && !response.IsCompleted ? new ValueTask<PublishReceipt>(response.AsTask()) : response;
        }
    }

    /// <summary>Waits for the results. Cancellation does not stop the submitted batches.</summary>
    public async ValueTask ReceiveAsync(MessageRerouter moved, CancellationToken cancellationToken)
    {
        for (int i = 0; i < batches.Count; i++)
        {
            ValueTask<PublishReceipt> response = batches[i].Completion;
            PublishReceipt receipt =
                response.IsCompletedSuccessfully || !cancellationToken.CanBeCanceled
                    ? await response
                    : await response.AsTask().WaitAsync(cancellationToken);
            PublishRequest request = new(batches[i].Partition, batches[i].Bytes!, Acks) { KnownPartitions = batches[i].KnownPartitions };
            receipt = MessageRerouter.NeedsRerouting(request, receipt) ? await moved.PublishAsync(request, receipt.Duplicates) : receipt;
            CollectionsMarshal.AsSpan(batches)[i].Receipt = receipt;
        }
    }

    /// <summary>Removes the names that the caller may not see from the errors.</summary>
    public void HideNames(StreamAccess access)
    {
        foreach (ref PublishedBatch batch in CollectionsMarshal.AsSpan(batches))
        {
            batch.Receipt = access.ToExternal(batch.Receipt);
        }
    }

    /// <summary>Resets the object for the next call.</summary>
    public void Reset()
    {
        foreach (PublishedBatch batch in batches)
        {
            batch.Bytes?.Release();
        }

        batches.Clear();
        Topic = null;
        request.Clear();
        ArrayPool<byte>.Shared.Return(message);
        message = [];
    }

    public void Dispose()
    {
        Reset();
        builder.Dispose();
    }

    /// <summary>
    /// Sorts the messages by partition, known partition count and request order. The low 32 bits of each entry are the message index.
    /// </summary>
    private ReadOnlySpan<long> Order(TopicImage topic, int keyless, UnixMillis now)
    {
        Span<PublishedMessage> messages = CollectionsMarshal.AsSpan(request.Messages);
        if (order.Length < messages.Length)
        {
            order = new long[Math.Max(16, messages.Length)];
        }

        TimeSpan window = TimeSpan.FromMilliseconds(topic.Settings.DeduplicationWindowMillis);
        bool mayRepeat =
            request.Partition is null && request.Transaction is null && request.Messages.Exists(static message => !message.Id.IsEmpty);
        bool isSorted = true;
        for (int i = 0; i < messages.Length; i++)
        {
            ref PublishedMessage message = ref messages[i];
            message.Partition = request.Partition
                ?? (
                    message.HasKey ? topic.PartitionOf(message.Key.Span).Value
                    : message.Id.IsEmpty ? keyless
                    : topic.PartitionOf(message.Id.Span).Value
                );
            message.KnownPartitions = request.Partition is null ? topic.Partitions.Count : 0;
            if (mayRepeat) // includes messages without an ID, to preserve order
            {
                (PartitionIndex first, message.KnownPartitions) = PreSplitPartitions.FirstOf(
                    topic,
                    new PartitionIndex(message.Partition),
                    window,
                    now
                );
                message.Partition = first.Value;
            }

            order[i] = ((((long)message.Partition << KnownBits) | (uint)message.KnownPartitions) << 32) | (uint)i;
            isSorted &= i == 0 || order[i - 1] < order[i];
        }

        Span<long> ordered = order.AsSpan(0, messages.Length);
        if (!isSorted)
        {
            ordered.Sort();
        }

        return ordered;
    }

    private void Pack(TopicImage topic, ReadOnlySpan<long> ordered, UnixMillis now)
    {
        int maxBytes = topic.Settings.MaxMessageBytes;
        int partition = -1;
        int known = -1;
        int lane = -1;
        Span<PublishedMessage> messages = CollectionsMarshal.AsSpan(request.Messages);
        bool isTransactional = request.Transaction is not null;
        builder.Reset(isTransactional: isTransactional);
        foreach (long entry in ordered)
        {
            ref PublishedMessage message = ref messages[(int)(entry & uint.MaxValue)];
            message.Rejection = Check(message);
            if (message.Rejection.Code != ErrorCode.None)
            {
                continue;
            }

            if (message.TimestampMillis == 0)
            {
                message.TimestampMillis = now.Value;
            }

            if (message.Partition != partition || message.KnownPartitions != known || message.Lane != lane)
            {
                Seal(topic, partition, known);
                (partition, known) = (message.Partition, message.KnownPartitions);
                lane = message.Lane;
                builder.Reset(lane: message.PriorityLane, isTransactional: isTransactional);
            }

            if (!TryAppend(ref message, maxBytes))
            {
                if (builder.Count > 0)
                {
                    Seal(topic, partition, known);
                    builder.Reset(lane: message.PriorityLane, isTransactional: isTransactional);
                }

                if (!TryAppend(ref message, maxBytes))
                {
                    message.Rejection = new Error(
                        ErrorCode.MessageTooLarge,
                        $"the message exceeds the batch limit of {maxBytes} bytes of topic {topic.Name}"
                    );
                }
            }
        }

        Seal(topic, partition, known);
    }

    private bool TryAppend(ref PublishedMessage message, int maxBytes)
    {
        message.Batch = batches.Count;
        message.Delta = builder.Count;
        return builder.TryAppend(
            new UnixMillis(message.TimestampMillis),
            message.Key.Span,
            !message.HasKey,
            message.Value.Span,
            !message.HasValue,
            request.HeadersOf(message),
            maxBytes,
            message.Id.Span
        );
    }

    private void Seal(TopicImage topic, int partition, int known)
    {
        if (builder.Count > 0)
        {
            TopicPartition target = new(topic.Id, new PartitionIndex(partition));
            batches.Add(
                new PublishedBatch
                {
                    Partition = target,
                    KnownPartitions = known,
                    Bytes = request.Transaction is { } transaction ? builder.Build(transaction.Id, transaction.Epoch, -1) : builder.Build(),
                }
            );
        }
    }

    private static Error Check(in PublishedMessage message)
    {
        if (message.TimestampMillis < 0)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"a timestamp of {message.TimestampMillis} ms: use 0 for the server's clock, or a time after 1970"
            );
        }

        if (!message.Id.IsEmpty && RecordId.Check(message.Id.Span) is { } badId)
        {
            return badId;
        }

        return (uint)message.Lane > (uint)PriorityLane.Background
            ? new Error(ErrorCode.InvalidArgument, $"priority {message.Lane}: use 0 (normal) to 4 (background)")
            : default;
    }
}

/// <summary>One batch of a unary publish.</summary>
internal struct PublishedBatch
{
    public TopicPartition Partition;

    /// <summary>The partition count used to route the keys; 0 if the request names the partition.</summary>
    public int KnownPartitions;

    /// <summary>This call's reference to the batch. The broker holds its own.</summary>
    public SharedBuffer? Bytes;

    public ValueTask<PublishReceipt> Completion;
    public PublishReceipt Receipt;
}
