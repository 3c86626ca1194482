using System.Diagnostics.Metrics;

namespace GoQueue.Broker.Schemas;

/// <summary>Schema validation metrics for the partitions that this node leads.</summary>
internal sealed class SchemaMetrics : IDisposable
{
    private readonly Meter meter;
    private readonly Counter<long> checkedMessages;
    private readonly Counter<long> mismatches;

    public SchemaMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Schemas");
        checkedMessages = meter.CreateCounter<long>("goqueue.schemas.checked.messages", null, "Messages validated against a schema.");
        mismatches = meter.CreateCounter<long>(
            "goqueue.schemas.mismatched.messages",
            null,
            "Messages that failed schema validation, by outcome."
        );
        BrokerMetrics.InitializeToZero(checkedMessages);
    }

    public void Checked(int messages) => checkedMessages.Add(messages);

    public void Mismatched(int messages, bool isRefused) =>
        mismatches.Add(messages, new KeyValuePair<string, object?>("outcome", isRefused ? "refused" : "marked"));

    public void Dispose() => meter.Dispose();
}
