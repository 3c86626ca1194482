namespace GoQueue.Cli.Bench;

/// <summary>The parameters of a load generator.</summary>
internal sealed record LoadPlan
{
    public required string Topic { get; init; }

    public required int Partitions { get; init; }

    /// <summary>Bytes of a value, at least <see cref="StampedPayload.Size"/>.</summary>
    public required int Size { get; init; }

    /// <summary>Senders, each with its own thread, client and connection.</summary>
    public required int Producers { get; init; }

    /// <summary>The total number of measured messages. Null runs until <see cref="Duration"/> has elapsed.</summary>
    public long? Messages { get; init; }

    public TimeSpan? Duration { get; init; }

    /// <summary>The total open-loop rate in messages per second. Null sends as fast as the broker accepts.</summary>
    public double? Rate { get; init; }

    /// <summary>Whether each message has a unique message ID.</summary>
    public bool HasIds { get; init; }

    /// <summary>Load before the measurement, which is not counted.</summary>
    public required TimeSpan WarmUp { get; init; }
}
