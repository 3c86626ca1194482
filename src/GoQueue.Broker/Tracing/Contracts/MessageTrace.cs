using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>The recorded life of one message, over all places that it had.</summary>
/// <param name="TraceId">32 hexadecimal digits: of its producer's trace, or made from its first place.</param>
/// <param name="Place">The first one.</param>
/// <param name="Events">In order of time; never empty.</param>
public sealed record MessageTrace(string TraceId, TracePlace Place, MessageStatus Status, IReadOnlyList<TraceEvent> Events)
{
    /// <summary>The header that its producer gave it; null without one, or with one that is to be ignored.</summary>
    public string? TraceParent { get; init; }

    /// <summary>Null for none, and for one that is long or no text.</summary>
    public string? Key { get; init; }

    public UnixMillis Started => Events[0].Time;

    /// <summary>From the first recorded step to the last.</summary>
    public TimeSpan Duration => TimeSpan.FromMilliseconds(Events[^1].Time.Value - Started.Value);
}
