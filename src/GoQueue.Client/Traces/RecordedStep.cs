namespace GoQueue.Client;

/// <summary>An event in a message trace.</summary>
/// <param name="Time">The time of the event, by the node's clock.</param>
/// <param name="Step">The kind of event.</param>
/// <param name="Topic">
/// The message's topic at the time of the event. Delayed, dead-lettered and redriven copies each have their own location.
/// </param>
/// <param name="Partition">The message's partition at that time.</param>
/// <param name="Offset">The message's offset at that time.</param>
public sealed record RecordedStep(DateTimeOffset Time, TraceStep Step, string Topic, int Partition, long Offset)
{
    /// <summary>The node on which the event occurred. Null if the event is inferred from the message timestamp.</summary>
    public string? Node { get; init; }

    /// <summary>The consumer group, for deliveries and their outcomes.</summary>
    public string? Group { get; init; }

    /// <summary>The consumer's name, if it has one.</summary>
    public string? Consumer { get; init; }

    /// <summary>The number of deliveries to the group so far, or 0 for other events.</summary>
    public int Attempt { get; init; }

    /// <summary>The reason that the consumer gave, or why the message was dead-lettered or discarded.</summary>
    public string? Reason { get; init; }

    /// <summary>When the lease expires, or when the message is due or redelivered.</summary>
    public DateTimeOffset? Until { get; init; }

    internal static RecordedStep Of(Contracts.V1.TraceEvent wire) =>
        new(DateTimeOffset.FromUnixTimeMilliseconds(wire.TimeMs), (TraceStep)(wire.Step - 1), wire.Topic, wire.Partition, wire.Offset)
        {
            Node = wire.HasNode ? wire.Node : null,
            Group = wire.HasGroup ? wire.Group : null,
            Consumer = wire.HasConsumer ? wire.Consumer : null,
            Attempt = wire.Attempt,
            Reason = wire.HasReason ? wire.Reason : null,
            Until = wire.HasUntilMs ? DateTimeOffset.FromUnixTimeMilliseconds(wire.UntilMs) : null,
        };
}
