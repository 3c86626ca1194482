using System.Text.Json;
using System.Text.Json.Serialization;

namespace GoQueue.Broker.Tracing;

/// <summary>The kinds of trace events. The names appear in trace files and API responses; see docs/reference/tracing.md.</summary>
[JsonConverter(typeof(TraceStepNames))]
public enum TraceStep
{
    Received,
    Stored,
    Replicated,
    Scheduled,
    Moved,
    Cancelled,
    Due,
    Leased,
    Acked,
    Nacked,
    Rejected,
    TimedOut,
    Extended,
    DeadLettered,

    /// <summary>Dropped because the topic has dead-lettering disabled.</summary>
    Discarded,
    Redriven,

    /// <summary>The TTL expired before a consumer received the message.</summary>
    Expired,

    /// <summary>
    /// A reset moved a group forward over an offset range. Reset events are not part of a message's trace, since the range may hold no
    /// messages.
    /// </summary>
    Skipped,

    /// <summary>A reset moved a group back over an offset range.</summary>
    Rewound,
}

/// <summary>Serializes event kinds in kebab case, such as <c>timed-out</c>.</summary>
internal sealed class TraceStepNames() : JsonStringEnumConverter<TraceStep>(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false);
