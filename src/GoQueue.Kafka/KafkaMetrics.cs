using System.Diagnostics.Metrics;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka;

/// <summary>Kafka request metrics. Produced and fetched volume is counted by the metrics that all protocols share.</summary>
internal sealed class KafkaMetrics
{
    private readonly Counter<long> requests;
    private readonly Counter<long> refused;

    public KafkaMetrics(IMeterFactory meters)
    {
        Meter meter = meters.Create("GoQueue.Kafka");
        requests = meter.CreateCounter<long>("goqueue.kafka.requests", null, "Kafka requests served, by API.");
        refused = meter.CreateCounter<long>(
            "goqueue.kafka.refused.connections",
            null,
            "Kafka connections closed because of an invalid request. The log states the reasons."
        );
    }

    public void Served(Api api) => requests.Add(1, new KeyValuePair<string, object?>("api", api.Name));

    public void Refused() => refused.Add(1);
}
