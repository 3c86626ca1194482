namespace GoQueue.Client;

/// <summary>The trace of one message across all the offsets that it has had.</summary>
/// <param name="TraceId">The id from the message's traceparent or, without one, an id derived from its original location.</param>
/// <param name="Topic">The original topic.</param>
/// <param name="Partition">The original partition.</param>
/// <param name="Offset">The original offset.</param>
/// <param name="Status">The status after the last event.</param>
/// <param name="Steps">The trace events in time order. Never empty.</param>
public sealed record RecordedMessage(
    string TraceId,
    string Topic,
    int Partition,
    long Offset,
    MessageStatus Status,
    IReadOnlyList<RecordedStep> Steps
)
{
    /// <summary>The traceparent that the producer set. Null if it is missing or invalid under W3C Trace Context.</summary>
    public string? TraceParent { get; init; }

    /// <summary>The message key. Null if the key is missing, is not text, or exceeds 256 bytes.</summary>
    public string? Key { get; init; }

    /// <summary>The time from the first recorded event to the last.</summary>
    public TimeSpan Duration => Steps[^1].Time - Steps[0].Time;

    internal static RecordedMessage Of(Contracts.V1.MessageTrace wire) =>
        new(
            wire.TraceId,
            wire.Topic,
            wire.Partition,
            wire.Offset,
            (MessageStatus)(wire.Status - 1),
            [.. wire.Events.Select(RecordedStep.Of)]
        )
        {
            TraceParent = wire.HasTraceparent ? wire.Traceparent : null,
            Key = wire.HasKey ? wire.Key : null,
        };
}
