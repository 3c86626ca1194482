using System.Text.Json;
using System.Text.Json.Serialization;

namespace GoQueue.Broker.Tracing;

/// <summary>What may happen to a message. The names are in the files of traces and in answers; docs/tracing.md explains them.</summary>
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

    /// <summary>Given up, of a topic that keeps no dead letters.</summary>
    Discarded,
    Redriven,

    /// <summary>It outlived its time before a consumer got it.</summary>
    Expired,

    /// <summary>A reset moved a group past offsets. Like the next one it is no part of the life of a message: the offsets may hold none.</summary>
    Skipped,

    /// <summary>A reset moved a group back before offsets.</summary>
    Rewound,
}

/// <summary>The steps as files and answers name them: <c>timed-out</c>.</summary>
internal sealed class TraceStepNames() : JsonStringEnumConverter<TraceStep>(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false);
