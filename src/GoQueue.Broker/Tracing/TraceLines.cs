using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tracing;

/// <summary>
/// Serializes trace events as JSON lines, including each message's trace context, key and previous location. Not thread-safe.
/// </summary>
/// <param name="logOf">Resolves a topic name and partition from a header to a log id; returns null if there is none.</param>
internal sealed class TraceLines(string node, Func<string, int, TraceLogId?> logOf) : IDisposable
{
    private static readonly JsonEncodedText[] Steps =
    [
        .. Enum.GetNames<TraceStep>().Select(static name => JsonEncodedText.Encode(JsonNamingPolicy.KebabCaseLower.ConvertName(name))),
    ];

    private readonly ArrayBufferWriter<byte> lines = new(64 << 10);
    private readonly Utf8JsonWriter json = new(
        new ArrayBufferWriter<byte>(1),
        new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true }
    );

    private string topicName = string.Empty; // the current topic, which supplies the tenant prefix that headers omit

    public ReadOnlyMemory<byte> Written => lines.WrittenMemory;

    /// <summary>The number of messages in the written lines.</summary>
    public long Count { get; private set; }

    public void Clear()
    {
        lines.ResetWrittenCount();
        Count = 0;
    }

    /// <summary>
    /// Returns whether the messages must be read to get their trace context. Events such as acknowledgements are linked by offset alone.
    /// </summary>
    public static bool NeedsMessages(PendingTraceEvent pendingTraceEvent, TraceSampling sampling) =>
        pendingTraceEvent.Message is null
        && (
            pendingTraceEvent.Step
                is TraceStep.Replicated
                    or TraceStep.Nacked
                    or TraceStep.Rejected
                    or TraceStep.TimedOut
                    or TraceStep.Expired
                    or TraceStep.DeadLettered
                    or TraceStep.Discarded
            || (sampling.IsFlagged && !pendingTraceEvent.IsForced)
        );

    /// <param name="batches">The batches with the messages, if they were needed and readable.</param>
    public void Add(PendingTraceEvent pendingTraceEvent, TopicImage topic, string? group, IReadOnlyList<ReadOnlyMemory<byte>> batches)
    {
        topicName = topic.Name;
        TraceSampling sampling = topic.Settings.Tracing;
        bool isEverything = pendingTraceEvent.IsForced || sampling.Millionths == TraceSampling.All;
        if (pendingTraceEvent.Message is { } message)
        {
            if (isEverything || IsChosen(sampling, pendingTraceEvent.First, message.Context))
            {
                AddOne(pendingTraceEvent, topic, group, pendingTraceEvent.First, message.Facts);
            }
        }
        else if (isEverything)
        {
            Begin(pendingTraceEvent, topic, group, pendingTraceEvent.First, pendingTraceEvent.Count);
            AddMessages(pendingTraceEvent, batches);
            End(pendingTraceEvent.Count);
        }
        else if (batches.Count == 0)
        {
            for (
                int i = sampling.NextPicked(pendingTraceEvent.First, 0, pendingTraceEvent.Count);
                i >= 0;
                i = sampling.NextPicked(pendingTraceEvent.First, i + 1, pendingTraceEvent.Count)
            )
            {
                Begin(pendingTraceEvent, topic, group, pendingTraceEvent.First + i, 1);
                End(1);
            }
        }
        else
        {
            AddPicked(pendingTraceEvent, topic, group, sampling, batches);
        }
    }

    /// <summary>Adds an event whose messages were read beforehand.</summary>
    public void AddKnown(
        PendingTraceEvent pendingTraceEvent,
        TopicImage topic,
        string? group,
        Dictionary<(TopicPartition, Offset), CachedMessageFacts> messages
    )
    {
        topicName = topic.Name;
        TraceSampling sampling = topic.Settings.Tracing;
        bool isEverything = pendingTraceEvent.IsForced || sampling.Millionths == TraceSampling.All;
        if (isEverything)
        {
            Begin(pendingTraceEvent, topic, group, pendingTraceEvent.First, pendingTraceEvent.Count);
            json.WriteStartArray("messages"u8);
        }

        for (Offset offset = pendingTraceEvent.First; offset < pendingTraceEvent.First + pendingTraceEvent.Count; offset = offset.Next)
        {
            CachedMessageFacts? message = messages.GetValueOrDefault((pendingTraceEvent.Partition, offset));
            if (message is not null && isEverything)
            {
                AddMessage(pendingTraceEvent, offset, message.Facts);
            }
            else if (message is not null && IsChosen(sampling, offset, message.Context))
            {
                AddOne(pendingTraceEvent, topic, group, offset, message.Facts);
            }
            else if (!isEverything && sampling.Picks(offset))
            {
                Begin(pendingTraceEvent, topic, group, offset, 1);
                End(1);
            }
        }

        if (isEverything)
        {
            json.WriteEndArray();
            End(pendingTraceEvent.Count);
        }
    }

    public void Dispose() => json.Dispose();

    private void AddPicked(
        PendingTraceEvent pendingTraceEvent,
        TopicImage topic,
        string? group,
        TraceSampling sampling,
        IReadOnlyList<ReadOnlyMemory<byte>> batches
    )
    {
        foreach (ReadOnlyMemory<byte> run in batches)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(run.Span))
            {
                if (!HasMessagesOf(pendingTraceEvent, new RecordBatchHeader(batch)))
                {
                    continue;
                }

                using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
                foreach (Record record in reader)
                {
                    if (
                        record.Offset < pendingTraceEvent.First
                        || record.Offset >= pendingTraceEvent.First + pendingTraceEvent.Count
                        || !(sampling.IsFlagged || sampling.Picks(record.Offset))
                    )
                    {
                        continue;
                    }

                    MessageFacts message = MessageFacts.Of(record);
                    if (IsChosen(sampling, record.Offset, message.Context))
                    {
                        AddOne(pendingTraceEvent, topic, group, record.Offset, message);
                    }
                }
            }
        }
    }

    private void AddMessages(PendingTraceEvent pendingTraceEvent, IReadOnlyList<ReadOnlyMemory<byte>> batches)
    {
        if (batches.Count == 0)
        {
            return;
        }

        json.WriteStartArray("messages"u8);
        foreach (ReadOnlyMemory<byte> run in batches)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(run.Span))
            {
                if (!HasMessagesOf(pendingTraceEvent, new RecordBatchHeader(batch)))
                {
                    continue;
                }

                using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
                foreach (Record record in reader)
                {
                    if (record.Offset >= pendingTraceEvent.First && record.Offset < pendingTraceEvent.First + pendingTraceEvent.Count)
                    {
                        AddMessage(pendingTraceEvent, record.Offset, MessageFacts.Of(record));
                    }
                }
            }
        }

        json.WriteEndArray();
    }

    private static bool HasMessagesOf(PendingTraceEvent pendingTraceEvent, RecordBatchHeader header) =>
        !header.IsControl
        && header.BaseOffset < pendingTraceEvent.First + pendingTraceEvent.Count
        && header.NextOffset > pendingTraceEvent.First;

    private static bool IsChosen(TraceSampling sampling, Offset offset, TraceContext? context) =>
        sampling.Picks(offset) || (sampling.IsFlagged && context is { IsSampled: true });

    private void AddOne(PendingTraceEvent pendingTraceEvent, TopicImage topic, string? group, Offset offset, in MessageFacts message)
    {
        Begin(pendingTraceEvent, topic, group, offset, 1);
        json.WriteStartArray("messages"u8);
        AddMessage(pendingTraceEvent, offset, message);
        json.WriteEndArray();
        End(1);
    }

    private void Begin(PendingTraceEvent pendingTraceEvent, TopicImage topic, string? group, Offset first, int count)
    {
        json.Reset(lines);
        json.WriteStartObject();
        // searches rely on these three fields coming first
        json.WriteString("log"u8, TraceLogId.Of(pendingTraceEvent.Partition).ToString());
        json.WriteNumber("offset"u8, first.Value);
        json.WriteNumber("count"u8, count);
        json.WriteNumber("time"u8, pendingTraceEvent.Time.Value);
        json.WriteString("step"u8, Steps[(int)pendingTraceEvent.Step]);
        json.WriteString("topic"u8, topic.Name);
        json.WriteNumber("partition"u8, pendingTraceEvent.Partition.Partition.Value);
        json.WriteString("node"u8, node);
        AddText("group"u8, group);
        if (pendingTraceEvent.Step is TraceStep.Skipped or TraceStep.Rewound)
        {
            AddText("groupId"u8, pendingTraceEvent.Group?.ToString());
            AddText("by"u8, pendingTraceEvent.By);
        }

        AddText("consumer"u8, pendingTraceEvent.Consumer);
        if (pendingTraceEvent.Attempt > 0)
        {
            json.WriteNumber("attempt"u8, pendingTraceEvent.Attempt);
        }

        AddText("reason"u8, pendingTraceEvent.Reason);
        AddTime("until"u8, pendingTraceEvent.Until);
        AddTime("received"u8, pendingTraceEvent.Received);
        AddTime("stored"u8, pendingTraceEvent.Stored);
        if (!pendingTraceEvent.Next.IsNone)
        {
            json.WriteNumber("next"u8, pendingTraceEvent.Next.Value + (first - pendingTraceEvent.First));
        }
    }

    private void End(int count)
    {
        json.WriteEndObject();
        json.Flush();
        lines.Write("\n"u8);
        Count += count;
    }

    private void AddText(ReadOnlySpan<byte> name, string? text)
    {
        if (!string.IsNullOrEmpty(text))
        {
            json.WriteString(name, text);
        }
    }

    private void AddTime(ReadOnlySpan<byte> name, UnixMillis time)
    {
        if (!time.IsNone)
        {
            json.WriteNumber(name, time.Value);
        }
    }

    /// <summary>Writes a message's details, unless it has none.</summary>
    private void AddMessage(PendingTraceEvent pendingTraceEvent, Offset offset, in MessageFacts message)
    {
        bool isNew = pendingTraceEvent.Step is TraceStep.Replicated or TraceStep.Scheduled;
        if (message.Context is null && message.Key.IsEmpty && message.Source.IsEmpty && isNew)
        {
            return;
        }

        json.WriteStartObject();
        json.WriteNumber("offset"u8, offset.Value);
        if (message.Context is { } context)
        {
            json.WriteString("traceParent"u8, context.ToString());
        }

        if (!message.Key.IsEmpty)
        {
            json.WriteString("key"u8, message.Key);
        }

        if (!isNew)
        {
            json.WriteNumber("published"u8, message.Published.Value);
        }

        if (!message.Source.IsEmpty && LocationIdOf(message.Source) is { } from)
        {
            json.WriteString("from"u8, from);
        }

        json.WriteEndObject();
    }

    /// <summary>Converts a location such as <c>orders/2/4711</c> to a trace id.</summary>
    private string? LocationIdOf(ReadOnlySpan<byte> source)
    {
        string[] parts = Encoding.UTF8.GetString(source).Split('/');
        return
            parts.Length == 3
            && int.TryParse(parts[1], out int partition)
            && long.TryParse(parts[2], out long offset)
            && offset >= 0
            && logOf(TenantName.PrefixOf(TenantName.Of(topicName) ?? TenantName.Default) + parts[0], partition) is { } log
            ? log.IdOf(new Offset(offset))
            : null;
    }
}
