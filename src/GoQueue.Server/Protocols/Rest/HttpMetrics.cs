using System.Diagnostics.Metrics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Connections;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>HTTP request metrics, labelled by route template. Raw paths and resource names never become labels.</summary>
internal sealed class HttpMetrics
{
    private static readonly string[] Statuses = [.. Enumerable.Range(0, 600).Select(static status => status.ToString())];

    private readonly Counter<long> requests;
    private readonly Histogram<double> duration;
    private readonly UpDownCounter<long> active;

    public HttpMetrics(IMeterFactory meters, BodyMemory memory, LongPolls polls, OpenConnections connections)
    {
        Meter meter = meters.Create("GoQueue.Http");
        requests = meter.CreateCounter<long>("goqueue.http.requests", null, "Completed HTTP requests, by method, route and status.");
        duration = meter.CreateHistogram(
            "goqueue.http.request.duration",
            "s",
            "Time from the request headers to the end of the response, including long polls.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
            }
        );
        active = meter.CreateUpDownCounter<long>("goqueue.http.requests.active", null, "HTTP requests in flight.");
        meter.CreateObservableGauge("goqueue.http.body.memory", () => memory.HeldBytes, "By", "Memory used by request bodies.");
        meter.CreateObservableGauge(
            "goqueue.connections.open",
            () =>
                connections
                    .List()
                    .CountBy(static connection => connection.Listener)
                    .Select(static count => new Measurement<long>(
                        count.Value,
                        new KeyValuePair<string, object?>("listener", ListenerLabel(count.Key))
                    )),
            null,
            "Open client connections, by listener."
        );
        meter.CreateObservableCounter(
            "goqueue.connections.refused",
            () => connections.Refused,
            null,
            "Connections rejected by the per-address connection limit or a tenant's share."
        );
        meter.CreateObservableGauge("goqueue.http.polls.waiting", () => (long)polls.Waiting, null, "Long polls waiting for messages.");
    }

    public void Began() => active.Add(1);

    public void Ended(string method, string route, int status, TimeSpan took)
    {
        active.Add(-1);
        KeyValuePair<string, object?> methodLabel = new("method", MethodLabel(method));
        KeyValuePair<string, object?> routeLabel = new("route", route);
        KeyValuePair<string, object?> statusLabel = new("status", (uint)status < (uint)Statuses.Length ? Statuses[status] : "other");
        requests.Add(1, methodLabel, routeLabel, statusLabel);
        duration.Record(took.TotalSeconds, methodLabel, routeLabel, statusLabel);
    }

    private static string ListenerLabel(ListenerKind listener) =>
        listener switch
        {
            ListenerKind.Http => "http",
            ListenerKind.Grpc => "grpc",
            ListenerKind.Kafka => "kafka",
            ListenerKind.Sqs => "sqs",
            _ => "metrics",
        };

    /// <summary>Maps a method to a fixed set of labels, because clients can send arbitrary methods.</summary>
    private static string MethodLabel(string method) =>
        method switch
        {
            "GET" => "GET",
            "POST" => "POST",
            "PATCH" => "PATCH",
            "DELETE" => "DELETE",
            "HEAD" => "HEAD",
            "PUT" => "PUT",
            "OPTIONS" => "OPTIONS",
            _ => "other",
        };
}
