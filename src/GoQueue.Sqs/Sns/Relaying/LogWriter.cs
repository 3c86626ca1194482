using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Sns.Publishing;
using GoQueue.Sqs.Sns.Topics;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>Sends the messages of one request to the leader of the topic's log. Creates the log if necessary.</summary>
internal static class LogWriter
{
    /// <summary>Shorter than the deduplication window, so that no two entries with <see cref="LogEntry.KeepsIdentity"/> share an id.</summary>
    private const long TransitionMillis = QueueTopics.DeduplicationMillis * 4 / 5;

    /// <summary>Returns the messages as they are stored. A duplicate has the id and the sequence number of its original.</summary>
    /// <exception cref="SqsException">The messages may or may not be stored.</exception>
    public static async Task<List<Notification>> AppendAsync(SqsCall call, SnsTopic topic, List<LogEntry> entries)
    {
        TopicImage log = SnsLogs.Find(call.Image, topic.Group.Name) ?? await CreateAsync(call, topic);

        // The sequence numbers exceed those of a topic without a log, which follow the clocks of the nodes.
        long firstSequence = DateTimeOffset.FromUnixTimeMilliseconds(log.Created.Value).AddDays(1).UtcTicks;
        entries = entries.ConvertAll(entry =>
            entry with
            {
                Message = entry.Message with { Sequence = topic.IsFifo ? firstSequence : 0 },
                KeepsIdentity = entry.Message.Time.Value - log.Created.Value < TransitionMillis,
            }
        );
        using IDisposable reserved = call.Caller.TryReserve(2 * entries.Sum(static entry => entry.Bytes))
            ?? throw SqsException.From(FanOut.MemoryFull);
        PartitionOperation append = new(OperationKind.RelayNotifications, Encode(entries, log.Settings.MaxMessageBytes))
        {
            MaxWait = LogRelay.MaxWait,
            WaitsForOpening = true,
        };
        using OperationReply reply = await call.Broker.Routes.OperateAsync(new(log.Id, default), append, CancellationToken.None);
        if (reply.Error.Code != ErrorCode.None)
        {
            call.Broker.Publishes.Rejected(log.Name, reply.Error.Code);
            throw FailureOf(reply.Error);
        }

        FieldReader offsets = new(reply.Body.Span);
        List<Notification> stored = [];
        foreach (LogEntry entry in entries)
        {
            stored.Add(entry.At(new Offset(offsets.ReadInt64())).Message);
        }

        return stored;
    }

    /// <summary>Returns a record batch. Only a FIFO topic deduplicates it, because another attempt can defer other copies.</summary>
    private static byte[] Encode(List<LogEntry> entries, int maxBytes)
    {
        using RecordBatchBuilder batch = new();
        ArrayBufferWriter<byte> value = new();
        foreach (LogEntry entry in entries)
        {
            value.ResetWrittenCount();
            entry.Write(value);
            byte[] id = entry.Message.IsFifo ? Encoding.ASCII.GetBytes($"{entry.Message.Identity:N}") : [];
            if (!batch.TryAppend(entry.Message.Time, default, keyIsNull: true, value.WrittenSpan, valueIsNull: false, [], maxBytes, id))
            {
                throw SnsErrors.Invalid("Message too long", ErrorCode.MessageTooLarge);
            }
        }

        using SharedBuffer built = batch.Build();
        return built.Span.ToArray();
    }

    /// <summary>The log has no creator, so that the quota of one user cannot stop the other publishers.</summary>
    private static async Task<TopicImage> CreateAsync(SqsCall call, SnsTopic topic)
    {
        CreateTopic request = new(topic.Group.Name, 1, SnsLogs.Settings) { IsForBroker = true };
        Result<TopicImage> created = await call.Broker.Topics.CreateAsync(request, CancellationToken.None);
        return SnsLogs.Find(call.Image, topic.Group.Name) ?? throw FailureOf(created.Error);
    }

    /// <summary>Apart from a quota, the publisher cannot correct a failure of the log. A retry creates a log that was deleted.</summary>
    private static SqsException FailureOf(Error error) =>
        error.Code is ErrorCode.QuotaExceeded or ErrorCode.Overloaded
            ? SqsException.From(error)
            : new SqsException(SqsErrorCode.ServiceUnavailable, $"The log of the topic is unavailable: {error.WithoutPaths().Detail}")
            {
                Cause = error.Code,
            };
}
