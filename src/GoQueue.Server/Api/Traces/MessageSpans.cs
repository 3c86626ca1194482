using System.Diagnostics;
using System.Globalization;
using GoQueue.Broker.Tracing;

namespace GoQueue.Server.Api.Traces;

/// <summary>
/// Converts trace events into spans: <c>store</c> from receipt to replication, and <c>deliver</c> from a lease to its outcome. Spans belong
/// to the producer's trace and link to the producer's span and the previous delivery (docs/internals/rules.md W4, W7). Not thread-safe.
/// </summary>
internal sealed class MessageSpans : IDisposable
{
    public const string SourceName = "GoQueue.Broker.Messages";

    /// <summary>The maximum number of tracked messages. The oldest are evicted, so their next span lacks a link or a start.</summary>
    private const int MaxKnown = 100_000;

    private readonly ActivitySource source = new(SourceName);
    private readonly Dictionary<(string Log, long Offset), Known> messages = [];
    private readonly Queue<(string, long)> order = new();

    /// <summary>Processes an event. Returns true if it completed a span.</summary>
    public bool Add(TraceLine step, long offset)
    {
        Known entry = Find(step, offset);
        switch (step.Step)
        {
            case TraceStep.Replicated:
                entry.Last = Emit(step, offset, entry, "store", step.Received ?? step.Time);
                return true;
            case TraceStep.Leased:
                entry.Leases[step.Group ?? string.Empty] = step;
                return false;
            case TraceStep.Extended:
                return false;
            default:
                entry.Leases.Remove(step.Group ?? string.Empty, out TraceLine? lease);
                entry.Last = Emit(step, offset, entry, NameOf(step.Step), lease?.Time ?? step.Time, lease);
                return true;
        }
    }

    public void Dispose() => source.Dispose();

    private static string NameOf(TraceStep step) =>
        step switch
        {
            TraceStep.Acked or TraceStep.Nacked or TraceStep.Rejected or TraceStep.TimedOut => "deliver",
            TraceStep.DeadLettered or TraceStep.Discarded => "give up",
            _ => "schedule",
        };

    private ActivityContext Emit(TraceLine step, long offset, Known entry, string operation, long started, TraceLine? lease = null)
    {
        List<ActivityLink> links = [];
        if (entry.Producer is { } producer)
        {
            links.Add(new ActivityLink(producer));
        }

        if (entry.Last is { } before)
        {
            links.Add(new ActivityLink(before));
        }

        KeyValuePair<string, object?>[] tags =
        [
            new("messaging.system", "goqueue"),
            new("messaging.operation.name", operation),
            new("messaging.destination.name", step.Topic),
            new("messaging.destination.partition.id", step.Partition.ToString(CultureInfo.InvariantCulture)),
            new("messaging.goqueue.message.offset", offset),
            new("messaging.goqueue.step", step.Step.ToString()),
            new("messaging.consumer.group.name", step.Group),
            new("messaging.client.id", lease?.Consumer),
            new("messaging.goqueue.attempt", step.Attempt > 0 ? step.Attempt : null),
        ];
        using Activity? span = source.StartActivity(
            $"{operation} {step.Topic}",
            ActivityKind.Internal,
            entry.Parent,
            tags.Where(static tag => tag.Value is not null),
            links,
            DateTimeOffset.FromUnixTimeMilliseconds(started)
        );
        if (span is null)
        {
            return entry.Parent;
        }

        if (step.Step is TraceStep.Nacked or TraceStep.Rejected or TraceStep.TimedOut or TraceStep.DeadLettered or TraceStep.Discarded)
        {
            span.SetStatus(ActivityStatusCode.Error, step.Reason ?? step.Step.ToString());
        }

        span.SetEndTime(DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(started, step.Time)).UtcDateTime);
        return span.Context;
    }

    private Known Find(TraceLine step, long offset)
    {
        if (!messages.TryGetValue((step.Log, offset), out Known? entry))
        {
            entry = new Known(ActivityTraceId.CreateFromString(step.Log + offset.ToString("x16", CultureInfo.InvariantCulture)));
            messages.Add((step.Log, offset), entry);
            order.Enqueue((step.Log, offset));
            if (order.Count > MaxKnown)
            {
                messages.Remove(order.Dequeue());
            }
        }

        if (entry.Producer is null && step.Messages.FirstOrDefault(message => message.Offset == offset) is { } message)
        {
            if (ActivityContext.TryParse(message.TraceParent, traceState: null, isRemote: true, out ActivityContext producer))
            {
                (entry.Producer, entry.Parent) = (producer, producer);
            }

            if (entry.Last is null && message.From is { } from && FindBefore(from) is { } before)
            {
                (entry.Parent, entry.Last) = (before.Parent, before.Last);
            }
        }

        return entry;
    }

    /// <param name="place">The message's log and offset, encoded as a trace ID.</param>
    private Known? FindBefore(string place) =>
        place.Length == 32 && long.TryParse(place[16..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long offset)
            ? messages.GetValueOrDefault((place[..16], offset))
            : null;

    /// <summary>The state kept for a message between spans.</summary>
    /// <param name="own">The trace ID to use if the producer supplied none.</param>
    private sealed class Known(ActivityTraceId own)
    {
        public ActivityContext Parent { get; set; } = new(own, default, ActivityTraceFlags.Recorded, isRemote: true);

        public ActivityContext? Producer { get; set; }

        public ActivityContext? Last { get; set; }

        public Dictionary<string, TraceLine> Leases { get; } = [];
    }
}
