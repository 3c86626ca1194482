using GoQueue.Server.Observability.Metrics;

namespace GoQueue.Server.Observability.Rates;

/// <summary>Keeps the last hour of this node's throughput in 10-second intervals and fixed memory, for charts without Prometheus.</summary>
internal sealed class RateHistory(MetricCollector metrics, TimeProvider time) : IHostedService, IDisposable
{
    public const int Steps = 360;

    public static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    /// <summary>Maps metric names to the series names used in responses.</summary>
    private static readonly (string Metric, string Name)[] Series =
    [
        ("goqueue_producer_messages", "messagesIn"),
        ("goqueue_groups_delivered_messages", "messagesDelivered"),
        ("goqueue_storage_appended_bytes", "bytesIn"),
        ("goqueue_storage_fetched_bytes", "bytesOut"),
        ("goqueue_producer_refusals", "refusals"),
        ("goqueue_groups_dead_letters", "deadLetters"),
    ];

    private readonly Lock gate = new();
    private readonly double[][] steps = [.. Series.Select(static _ => new double[Steps])];
    private readonly double[] last = new double[Series.Length];
    private int count; // total number of intervals recorded
    private long endedAt;
    private ITimer? timer;

    /// <summary>Returns the end of the latest interval in Unix milliseconds, and each series' values per interval, oldest first.</summary>
    public (long EndedAt, IReadOnlyList<(string Name, double[] Values)> Series) Read()
    {
        lock (gate)
        {
            int kept = Math.Min(count, Steps);
            return (
                endedAt,
                [
                    .. Series.Select(
                        (series, i) => (series.Name, Enumerable.Range(count - kept, kept).Select(step => steps[i][step % Steps]).ToArray())
                    ),
                ]
            );
        }
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        Take(isFirst: true);
        timer = time.CreateTimer(_ => Take(isFirst: false), null, Step, Step);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose() => timer?.Dispose();

    private void Take(bool isFirst)
    {
        lock (gate)
        {
            for (int i = 0; i < Series.Length; i++)
            {
                double now = metrics.SumOf(Series[i].Metric);
                steps[i][count % Steps] = Math.Max(0, now - last[i]);
                last[i] = now;
            }

            count += isFirst ? 0 : 1;
            endedAt = time.GetUtcNow().ToUnixTimeMilliseconds();
        }
    }
}
