using System.Diagnostics;
using System.Text;
using GoQueue.Client.Telemetry;
using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>A consumed message. It owns a copy of its data and stays valid indefinitely.</summary>
public class ConsumedMessage
{
    internal ConsumedMessage(string topic, int partition, in MessageView view)
    {
        Topic = topic;
        Partition = partition;
        Offset = view.Offset;
        LeaderEpoch = view.LeaderEpoch;
        Timestamp = view.Timestamp;
        Priority = view.Priority;
        Key = view.KeyIsNull ? null : view.Key.ToArray();
        Value = view.ValueIsNull ? null : view.Value.ToArray();
        Headers = HeadersOf(view);
    }

    internal ConsumedMessage(string topic, in ProducerMessage content, long offset)
    {
        Topic = topic;
        Partition = content.Partition ?? 0;
        Offset = offset;
        Timestamp = content.Timestamp ?? DateTimeOffset.UnixEpoch;
        Priority = content.Priority;
        Key = content.Key?.ToArray();
        Value = content.Value?.ToArray();
        RecordHeader[] headers = content.AllHeaders.ToArray();
        Headers = content.MessageId is { } id ? (RecordHeader[])[.. headers, RecordHeader.OfText(RecordId.HeaderName, id)] : headers;
    }

    /// <summary>The message's topic.</summary>
    public string Topic { get; }

    /// <summary>The message's partition.</summary>
    public int Partition { get; }

    /// <summary>The message's offset in the partition.</summary>
    public long Offset { get; }

    /// <summary>
    /// The leader epoch in which the message was stored. The epoch and the offset together identify the message permanently; see
    /// <see cref="ConsumerOptions.StartEpochs"/>.
    /// </summary>
    public int LeaderEpoch { get; }

    /// <summary>The message timestamp.</summary>
    public DateTimeOffset Timestamp { get; }

    /// <summary>The message priority.</summary>
    public PriorityLane Priority { get; }

    /// <summary>The key, or null if the message has none. A null key differs from an empty key.</summary>
    public byte[]? Key { get; }

    /// <summary>The value, or null for a tombstone, which removes its key from a compacted topic.</summary>
    public byte[]? Value { get; }

    /// <summary>The headers in the order in which they were written. Header keys may repeat.</summary>
    public IReadOnlyList<RecordHeader> Headers { get; }

    /// <summary>
    /// The producer's trace context from the <c>traceparent</c> header, for use as a span link or parent. Null if the header is missing or
    /// invalid under W3C Trace Context.
    /// </summary>
    public ActivityContext? TraceContext => Headers.Count == 0 ? null : MessageSpans.ContextOf((RecordHeader[])Headers);

    /// <summary>The message id, which is the id of a job. Null if the message has none.</summary>
    public string? MessageId =>
        Headers.LastOrDefault(static header => header.Key == RecordId.HeaderName) is { Key: not null, ValueIsNull: false } id
            ? Encoding.UTF8.GetString(id.Value.Span)
            : null;

    /// <summary>The key as UTF-8 text.</summary>
    public string? KeyText => Key is null ? null : Encoding.UTF8.GetString(Key);

    /// <summary>The value as UTF-8 text.</summary>
    public string? ValueText => Value is null ? null : Encoding.UTF8.GetString(Value);

    private static RecordHeader[] HeadersOf(in MessageView view)
    {
        if (view.Headers.Count == 0)
        {
            return [];
        }

        RecordHeader[] headers = new RecordHeader[view.Headers.Count];
        int count = 0;
        foreach (RecordHeaderView header in view.Headers)
        {
            headers[count++] = new RecordHeader(Encoding.UTF8.GetString(header.Key), header.Value.ToArray(), header.ValueIsNull);
        }

        return headers;
    }
}
