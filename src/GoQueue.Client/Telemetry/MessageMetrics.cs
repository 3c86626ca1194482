using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace GoQueue.Client.Telemetry;

/// <summary>
/// Instruments by the OpenTelemetry conventions for messaging. Called for each batch, poll or handler, never for each message that is sent.
/// </summary>
internal static class MessageMetrics
{
    private static readonly Meter Meter = new(GoQueueTelemetry.MeterName);

    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
    };

    private static readonly Histogram<double> OperationDuration = Meter.CreateHistogram(
        "messaging.client.operation.duration",
        "s",
        "Duration of messaging operation initiated by a producer or consumer client.",
        advice: Seconds
    );

    private static readonly Histogram<double> ProcessDuration = Meter.CreateHistogram(
        "messaging.process.duration",
        "s",
        "Duration of processing operation.",
        advice: Seconds
    );

    private static readonly Counter<long> SentMessages = Meter.CreateCounter<long>(
        "messaging.client.sent.messages",
        "{message}",
        "Number of messages producer attempted to send to the broker."
    );

    private static readonly Counter<long> ConsumedMessages = Meter.CreateCounter<long>(
        "messaging.client.consumed.messages",
        "{message}",
        "Number of messages that were delivered to the application."
    );

    /// <summary>A batch was settled.</summary>
    public static void Sent(string topic, int messages, TimeSpan took, GoQueueException? error)
    {
        if (SentMessages.Enabled || OperationDuration.Enabled)
        {
            TagList tags = TagsOf("send", topic, null, error);
            SentMessages.Add(messages, tags);
            OperationDuration.Record(took.TotalSeconds, tags);
        }
    }

    /// <summary>A poll brought messages of a topic.</summary>
    public static void Received(string topic, string group, int messages, TimeSpan took)
    {
        if (ConsumedMessages.Enabled || OperationDuration.Enabled)
        {
            TagList tags = TagsOf("poll", topic, group, null);
            ConsumedMessages.Add(messages, tags);
            OperationDuration.Record(took.TotalSeconds, tags);
        }
    }

    /// <summary>A handler ended.</summary>
    public static void Processed(string topic, string group, TimeSpan took, Exception? error)
    {
        if (ProcessDuration.Enabled)
        {
            ProcessDuration.Record(took.TotalSeconds, TagsOf("process", topic, group, error));
        }
    }

    private static TagList TagsOf(string operation, string topic, string? group, Exception? error)
    {
        TagList tags = new()
        {
            { "messaging.system", "goqueue" },
            { "messaging.operation.name", operation },
            { "messaging.destination.name", topic },
        };
        if (group is not null)
        {
            tags.Add("messaging.consumer.group.name", group);
        }

        if (error is not null)
        {
            tags.Add("error.type", error is GoQueueException refused ? refused.Code.ToString() : error.GetType().FullName);
        }

        return tags;
    }
}
