namespace GoQueue.Client;

/// <summary>
/// The names under which this library publishes OpenTelemetry spans and metrics: use <c>AddSource(GoQueueTelemetry.SourceName)</c> and
/// <c>AddMeter(GoQueueTelemetry.MeterName)</c>. The spans and metrics follow the semantic conventions for messaging. Without a listener,
/// the library creates no telemetry and sends messages unchanged.
/// </summary>
public static class GoQueueTelemetry
{
    /// <summary>The name of the activity source.</summary>
    public const string SourceName = "GoQueue.Client";

    /// <summary>The name of the meter.</summary>
    public const string MeterName = "GoQueue.Client";

    /// <summary>The category of the client's log events.</summary>
    public const string LogCategory = "GoQueue.Client";
}
