using System.Diagnostics;
using System.Globalization;
using System.Text;
using GoQueue.Core.Records;

namespace GoQueue.Client.Telemetry;

/// <summary>
/// Creates spans by the OpenTelemetry messaging conventions. Trace context is propagated in message headers, which are never modified
/// later.
/// </summary>
internal static class MessageSpans
{
    private const string TraceParent = TraceContext.HeaderName;
    private const string TraceState = "tracestate";
    private const string Baggage = "baggage";

    /// <summary>The maximum number of message links per span, to bound the cost.</summary>
    private const int MaxLinks = 128;

    private static readonly ActivitySource Source = new(GoQueueTelemetry.SourceName);

    /// <summary>
    /// Limits baggage to the size that the W3C standard requires all receivers to accept, and never splits a member (W2).
    /// </summary>
    private static readonly DistributedContextPropagator Propagator = DistributedContextPropagator.CreateW3CPropagator();

    /// <summary>Whether the activity source has listeners.</summary>
    public static bool AreWanted => Source.HasListeners();

    /// <summary>
    /// Starts a send span and injects its context into the message. If the message already has a context, the span links to that instead.
    /// Returns null if the span is not sampled.
    /// </summary>
    /// <param name="operation"><c>send</c>, or <c>create</c> for a message whose sending is not awaited.</param>
    public static Activity? Send(string operation, string topic, ref ProducerMessage message)
    {
        ActivityContext? made = ContextOf(message.Headers.Span);
        Activity? span = Source.StartActivity(
            $"{operation} {topic}",
            made is null ? ActivityKind.Producer : ActivityKind.Client,
            parentContext: default,
            TagsOf(operation, operation, topic),
            made is { } creator ? [new ActivityLink(creator)] : null
        );
        if (span is null || made is not null || span.IdFormat != ActivityIdFormat.W3C)
        {
            return span;
        }

        // drops invalid trace headers
        List<RecordHeader> headers = [.. message.Headers.ToArray().Where(static header => header.Key is not (TraceParent or TraceState))];
        headers.Add(
            RecordHeader.OfText(TraceParent, $"00-{span.TraceId.ToHexString()}-{span.SpanId.ToHexString()}-{(span.Recorded ? "01" : "00")}")
        );
        if (!string.IsNullOrEmpty(span.TraceStateString))
        {
            headers.Add(RecordHeader.OfText(TraceState, span.TraceStateString));
        }

        if (!headers.Exists(static header => header.Key == Baggage))
        {
            Propagator.Inject(span, headers, static (headers, name, value) =>
            {
                if (name == Baggage)
                {
                    ((List<RecordHeader>)headers!).Add(RecordHeader.OfText(Baggage, value));
                }
            });
        }

        message = message with { Headers = headers.ToArray() };
        return span;
    }

    /// <summary>A message whose sending is not awaited, with the context of a span of its own.</summary>
    public static ProducerMessage Created(string topic, ProducerMessage message)
    {
        using Activity? span = Send("create", topic, ref message);
        return message;
    }

    /// <summary>Publishes delayed messages in one request, with a <c>send</c> span for each message.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="messages">The messages as the caller passed them.</param>
    /// <param name="send">Publishes the messages, which carry their trace context by then.</param>
    public static async Task<IReadOnlyList<DelayedReport>> SendDelayedAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        Func<IReadOnlyList<ProducerMessage>, Task<IReadOnlyList<DelayedReport>>> send
    )
    {
        if (!AreWanted)
        {
            return await send(messages).ConfigureAwait(false);
        }

        ProducerMessage[] traced = [.. messages];
        Activity?[] spans = new Activity?[traced.Length];
        Activity? parent = Activity.Current;
        try
        {
            for (int i = 0; i < traced.Length; i++)
            {
                spans[i] = Send("send", topic, ref traced[i]);
                Activity.Current = parent; // the spans are siblings
            }

            IReadOnlyList<DelayedReport> reports = await send(traced).ConfigureAwait(false);
            for (int i = 0; i < reports.Count; i++)
            {
                spans[i].Sent(reports[i].Partition, reports[i].Offset);
            }

            return reports;
        }
        catch (Exception failure)
        {
            Array.ForEach(spans, span => span.Failed(failure));
            throw;
        }
        finally
        {
            Array.ForEach(spans, static span => span?.Dispose());
        }
    }

    public static void Sent(this Activity? span, int partition, long offset) =>
        span
            ?.SetTag("messaging.destination.partition.id", partition.ToString(CultureInfo.InvariantCulture))
            .SetTag("messaging.goqueue.message.offset", offset);

    public static void Failed(this Activity? span, Exception failure) =>
        span
            ?.SetTag("error.type", failure is GoQueueException refused ? refused.Code.ToString() : failure.GetType().FullName)
            .SetStatus(ActivityStatusCode.Error, failure.Message)
            .AddException(failure);

    /// <summary>
    /// Starts a processing span with the message's baggage. It links to the producer's span, because processing may happen much later and
    /// in several consumers.
    /// </summary>
    public static Activity? Process(GroupMessage message, string group)
    {
        Activity? span = Source.StartActivity(
            $"process {message.Topic}",
            ActivityKind.Consumer,
            parentContext: default,
            [
                .. TagsOf("process", "process", message.Topic),
                new("messaging.consumer.group.name", group),
                new("messaging.destination.partition.id", message.Partition.ToString(CultureInfo.InvariantCulture)),
                new("messaging.goqueue.message.offset", message.Offset),
                new("messaging.goqueue.attempt", message.Attempt),
            ],
            message.TraceContext is { } creator ? [new ActivityLink(creator)] : null
        );
        if (span is not null && message.Headers.FirstOrDefault(static header => header.Key == Baggage) is { Value.IsEmpty: false } carried)
        {
            foreach (
                (string key, string? value) in Propagator.ExtractBaggage(Encoding.UTF8.GetString(carried.Value.Span), ReadBaggage) ?? []
            )
            {
                span.AddBaggage(key, value);
            }
        }

        return span;
    }

    /// <summary>Records the span of a completed poll that returned messages.</summary>
    public static void Received(string topic, string group, IReadOnlyList<GroupMessage> messages, DateTimeOffset started)
    {
        using Activity? span = Source.StartActivity(
            $"poll {topic}",
            ActivityKind.Client,
            parentContext: default,
            [
                .. TagsOf("poll", "receive", topic),
                new("messaging.consumer.group.name", group),
                new("messaging.batch.message_count", messages.Count),
            ],
            messages
                .Select(static message => message.TraceContext)
                .OfType<ActivityContext>()
                .Take(MaxLinks)
                .Select(static creator => new ActivityLink(creator)),
            started
        );
    }

    /// <summary>Null without a traceparent, or with one that is to be ignored.</summary>
    public static ActivityContext? ContextOf(ReadOnlySpan<RecordHeader> headers)
    {
        string? state = null;
        ActivityTraceFlags flags = default;
        Core.Records.TraceContext parent = default;
        foreach (ref readonly RecordHeader header in headers)
        {
            if (header.Key == TraceParent)
            {
                flags =
                    Core.Records.TraceContext.TryParse(header.Value.Span, out parent) && parent.IsSampled
                        ? ActivityTraceFlags.Recorded
                        : ActivityTraceFlags.None;
            }
            else if (header.Key == TraceState)
            {
                state = Encoding.UTF8.GetString(header.Value.Span);
            }
        }

        return parent.SpanId == 0
            ? null
            : new ActivityContext(
                ActivityTraceId.CreateFromString(parent.TraceIdText),
                ActivitySpanId.CreateFromString(parent.SpanId.ToString("x16", CultureInfo.InvariantCulture)),
                flags,
                state,
                isRemote: true
            );
    }

    private static void ReadBaggage(object? carrier, string name, out string? value, out IEnumerable<string>? values) =>
        (value, values) = (name == Baggage ? (string?)carrier : null, null);

    private static KeyValuePair<string, object?>[] TagsOf(string name, string type, string topic) =>
        [
            new("messaging.system", "goqueue"),
            new("messaging.operation.name", name),
            new("messaging.operation.type", type),
            new("messaging.destination.name", topic),
        ];
}
