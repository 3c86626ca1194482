using System.Text.Json;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Protocols.Routing;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>
/// Packs the messages of one batch request into record batches. A partition gets a new batch when the priority changes or the batch is
/// full, so the partition stores its messages in request order. If any message is invalid, nothing is published.
/// </summary>
internal sealed class BatchAssembly(
    TopicImage topic,
    PartitionChooser chooser,
    int maxMessages,
    int? keyless = null,
    string? idempotencyKey = null,
    ProducerIdentity? producer = null
) : IDisposable
{
    /// <summary>The size limit for the delayed messages in one log record. The last message may exceed it.</summary>
    private const long MaxDelayedBytes = 256 << 10;

    private readonly Dictionary<(int Partition, int? Known), OpenBatch> open = [];
    private readonly List<SealedBatch> batches = [];
    private readonly List<(int Batch, int Delta, UnixMillis? DeliverAt)> positions = [];
    private readonly Dictionary<(int Partition, int Known), OpenDelays> openDelays = [];
    private Dictionary<string, bool>? isDelayed; // by the id of a replacing message
    private int keylessPartition = keyless ?? -1;
    private UnixMillis delaysFrom;
    private bool isPinned;

    /// <summary>The batches in publish order.</summary>
    public IReadOnlyList<SealedBatch> Batches => batches;

    /// <summary>
    /// The partition count used to route the keys; 0 if the request names partitions or uses per-partition sequence numbers.
    /// </summary>
    public int KnownPartitions => isPinned || producer is not null ? 0 : topic.Partitions.Count;

    /// <summary>For each message: its batch, its index in that batch, and its delivery time if delayed.</summary>
    public IReadOnlyList<(int Batch, int Delta, UnixMillis? DeliverAt)> Positions => positions;

    /// <summary>For each message, the id that the response reports, or null.</summary>
    public List<string?> Ids { get; } = [];

    /// <summary>Reads <c>{"messages":[...]}</c>.</summary>
    /// <param name="body">The JSON.</param>
    /// <param name="parser">The parser for this request.</param>
    /// <param name="now">The timestamp of messages that have none.</param>
    /// <param name="delaysFrom">The time from which delays count.</param>
    public Error? Read(ReadOnlySpan<byte> body, MessageParser parser, UnixMillis now, UnixMillis delaysFrom)
    {
        this.delaysFrom = delaysFrom;
        try
        {
            Utf8JsonReader reader = new(body, StrictJson.ReaderOptions);
            reader.Read();
            StrictJson.Expect(ref reader, JsonTokenType.StartObject, "the body");
            bool seen = false;
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                StrictJson.CheckEscapes(ref reader);
                if (!reader.ValueTextEquals("messages"u8))
                {
                    throw RequestRejectedException.Malformed("the body has an unknown field; the only valid field is messages");
                }

                if (seen)
                {
                    throw RequestRejectedException.Malformed("the field messages appears twice in the body");
                }

                seen = true;
                reader.Read();
                ReadMessages(ref reader, body, parser, now);
            }

            StrictJson.ExpectEnd(ref reader);
            if (positions.Count == 0)
            {
                throw RequestRejectedException.Malformed("the body has no messages");
            }

            SealAll();
            return null;
        }
        catch (RequestRejectedException refused)
        {
            return positions.Count == 0
                ? refused.Error
                : refused.Error with
                {
                    Detail = $"message {positions.Count} of the request: {refused.Error.Detail}",
                };
        }
        catch (JsonException malformed)
        {
            return new Error(ErrorCode.MalformedRequest, $"the body is not valid JSON: {malformed.Message}");
        }
    }

    /// <summary>Returns the batch at an index and transfers ownership to the caller.</summary>
    public SharedBuffer Take(int index)
    {
        SharedBuffer batch = batches[index].Batch ?? throw new InvariantViolationException("a batch is handed over once");
        batches[index] = batches[index] with { Batch = null };
        return batch;
    }

    public void Dispose()
    {
        foreach (OpenBatch batch in open.Values)
        {
            batch.Builder.Dispose();
        }

        foreach (SealedBatch batch in batches)
        {
            batch.Batch?.Release();
        }

        open.Clear();
        batches.Clear();
    }

    private void ReadMessages(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, MessageParser parser, UnixMillis now)
    {
        StrictJson.Expect(ref reader, JsonTokenType.StartArray, "messages");
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (positions.Count == maxMessages)
            {
                throw RequestRejectedException.Malformed($"the request has more than {maxMessages} messages (http.max-batch-messages)");
            }

            ParsedMessage message = parser.Read(ref reader, body);
            Ids.Add(JobIds.Apply(topic, chooser, idempotencyKey, positions.Count, producer is not null, ref message, body, parser));
            CheckReplacement(Ids[^1], message.Delivery.HasValue, parser.Headers);
            Place(message, body, parser, now);
        }
    }

    /// <summary>The delayed messages of a request are stored separately, so the later value of an id might not win.</summary>
    private void CheckReplacement(string? id, bool hasDelay, ReadOnlySpan<RecordHeader> headers)
    {
        foreach (RecordHeader header in headers)
        {
            if (
                id is not null
                && header.Key == UniqueJob.ReplaceHeaderName
                && !(isDelayed ??= []).TryAdd(id, hasDelay)
                && isDelayed[id] != hasDelay
            )
            {
                throw new RequestRejectedException(
                    ErrorCode.InvalidArgument,
                    "a batch cannot replace one id both with and without a delay: send only the latest message of that id"
                );
            }
        }
    }

    private void Place(in ParsedMessage message, ReadOnlySpan<byte> body, MessageParser parser, UnixMillis now)
    {
        // All keyless messages of a request go to one partition, which produces fewer and larger batches.
        keylessPartition = keylessPartition < 0 ? chooser.Next(topic) : keylessPartition;
        (int Partition, int? Known) target = (chooser.Choose(topic, message, body, parser.Arena, keylessPartition), null);
        if (message.DeliverAt(delaysFrom) is { } deliverAt)
        {
            PlaceDelayed(target.Partition, deliverAt, message, body, parser, now);
            return;
        }

        if (
            message.Partition is null
            && producer is null
            && PreSplitPartitions.FirstOf(
                topic,
                new PartitionIndex(target.Partition),
                TimeSpan.FromMilliseconds(topic.Settings.DeduplicationWindowMillis),
                now
            )
                is var (first, known)
            && first.Value != target.Partition
            && (message is not { Key: null, Id: null } || chooser.Writable.Includes(topic, first))
        )
        {
            target = (first.Value, known); // includes messages without an ID, to preserve order
        }

        if (!open.TryGetValue(target, out OpenBatch batch))
        {
            batch = Start(new RecordBatchBuilder(), target, message.Lane);
        }
        else if (batch.Lane != message.Lane)
        {
            Seal(batch);
            batch = Start(batch.Builder, target, message.Lane);
        }

        isPinned |= message.Partition is not null;

        if (!MessageAppender.TryAppend(batch.Builder, message, parser, body, now, topic.Settings.MaxMessageBytes))
        {
            if (batch.Builder.Count > 0)
            {
                Seal(batch);
                batch = Start(batch.Builder, target, message.Lane);
            }

            if (!MessageAppender.TryAppend(batch.Builder, message, parser, body, now, topic.Settings.MaxMessageBytes))
            {
                throw TooLarge();
            }
        }

        positions.Add((batch.Index, batch.Builder.Count - 1, null));
    }

    /// <summary>Adds a delayed message as a single-record batch. The delayed messages of a partition are submitted together.</summary>
    private void PlaceDelayed(
        int partition,
        UnixMillis deliverAt,
        in ParsedMessage message,
        ReadOnlySpan<byte> body,
        MessageParser parser,
        UnixMillis now
    )
    {
        IdHash id = DelayedIds.Of(message, body, parser.Arena, topic, producer, positions.Count);
        (int Partition, int Known) target = (partition, message.Partition is null ? topic.Partitions.Count : 0);
        bool isAlone = message.ScheduleKey is not null && !id.IsNone; // a duplicate must not replace a message
        if (
            isAlone
            || !openDelays.TryGetValue(target, out OpenDelays delays)
            || delays.Messages.Sum(static one => (long)one.Batch.Length) > MaxDelayedBytes
        )
        {
            delays = new OpenDelays([], batches.Count);
            batches.Add(new SealedBatch(partition, null) { Delayed = delays.Messages, KnownPartitions = target.Known });
            if (!isAlone)
            {
                openDelays[target] = delays;
            }
        }

        using RecordBatchBuilder single = new();
        single.Reset(lane: message.Lane);
        if (!MessageAppender.TryAppend(single, message, parser, body, now, topic.Settings.MaxMessageBytes))
        {
            throw TooLarge();
        }

        using SharedBuffer batch = single.Build();
        delays.Messages.Add(new DelayedMessage(deliverAt, batch.Span.ToArray()) { Id = id, IsRoutedByKey = message.Partition is null });
        positions.Add((delays.Index, delays.Messages.Count - 1, deliverAt));
    }

    private RequestRejectedException TooLarge() =>
        new(ErrorCode.MessageTooLarge, $"it exceeds the limit of {topic.Settings.MaxMessageBytes} bytes of topic {topic.Name}");

    /// <summary>Opens a batch and reserves its position in the publish order. Sealing fills in the bytes.</summary>
    private OpenBatch Start(RecordBatchBuilder builder, (int Partition, int? Known) target, PriorityLane lane)
    {
        builder.Reset(lane: lane);
        OpenBatch batch = new(builder, batches.Count, lane);
        batches.Add(new SealedBatch(target.Partition, null) { KnownPartitions = target.Known });
        open[target] = batch;
        return batch;
    }

    private void Seal(OpenBatch batch) => batches[batch.Index] = batches[batch.Index] with { Batch = batch.Builder.Build() };

    private void SealAll()
    {
        foreach (OpenBatch batch in open.Values)
        {
            Seal(batch);
        }
    }

    private readonly record struct OpenBatch(RecordBatchBuilder Builder, int Index, PriorityLane Lane);

    private readonly record struct OpenDelays(List<DelayedMessage> Messages, int Index);
}

/// <summary>One record batch of the request. It holds the bytes from sealing until submission.</summary>
internal readonly record struct SealedBatch(int Partition, SharedBuffer? Batch)
{
    /// <summary>The partition count used to route this batch; null uses the request's count.</summary>
    public int? KnownPartitions { get; init; }

    /// <summary>Delayed messages, set instead of a batch.</summary>
    public IReadOnlyList<DelayedMessage>? Delayed { get; init; }
}
