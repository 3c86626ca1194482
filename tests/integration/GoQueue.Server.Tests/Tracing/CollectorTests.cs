using System.Text;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Tracing;

/// <summary>Spans of recorded messages on their way to a collector.</summary>
public sealed class CollectorTests
{
    private const string TraceId = "4bf92f3577b34da6a3ce929d0e0e4736";

    [Theory]
    [InlineData("grpc", "/opentelemetry.proto.collector.trace.v1.TraceService/Export")]
    [InlineData("http", "/v1/traces")]
    public async Task W4_a_collector_gets_the_spans_of_a_message_in_the_trace_of_its_producer(string protocol, string path)
    {
        await using MockCollector collector = await MockCollector.StartAsync(protocol == "grpc");
        await using TestNode node = await TestNode.StartAsync([
            $"tracing.otlp-endpoint={collector.Address}",
            $"tracing.otlp-protocol={protocol}",
        ]);
        await PublishAsync(node, "orders", $$$"""{"value":1,"headers":{"traceparent":"00-{{{TraceId}}}-00f067aa0ba902b7-01"}}""");
        string receipt = (await node.SendAsync("POST", "/v1/groups/billing/poll", """{"topic":"orders"}"""))
            .Json.GetProperty("messages")[0]
            .GetProperty("receipt")
            .GetString()!;
        await node.SendAsync("POST", "/v1/groups/billing/ack", $$"""{"receipts":["{{receipt}}"]}""");

        string trace = Encoding.Latin1.GetString(Convert.FromHexString(TraceId));
        await Eventually.TrueAsync(() => All(collector).Contains("deliver orders", StringComparison.Ordinal), "the spans arrive");

        Assert.All(collector.Requests, request => Assert.Equal(path, request.Path));
        Assert.Contains("store orders", All(collector), StringComparison.Ordinal);
        Assert.Contains("billing", All(collector), StringComparison.Ordinal);
        Assert.True(All(collector).Split(trace).Length > 4, "two spans, each with a link to the producer's span");
    }

    /// <summary>Method: a collector that answers nobody, and one that is not there.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Speed", "Slow")]
    public async Task A_collector_that_is_slow_or_away_delays_nothing_and_what_it_misses_is_counted(bool isThere)
    {
        TaskCompletionSource never = new();
        MockCollector collector = await MockCollector.StartAsync(isGrpc: false, never.Task);
        string address = collector.Address;
        if (!isThere)
        {
            await collector.DisposeAsync();
        }

        await using (TestNode node = await TestNode.StartAsync([$"tracing.otlp-endpoint={address}", "tracing.otlp-protocol=http"]))
        {
            string batch = $$"""{"messages":[{{string.Join(',', Enumerable.Repeat("""{"value":1}""", 5000))}}]}""";
            await PublishAsync(node, "orders", """{"value":1}""");
            for (int i = 0; i < 4; i++)
            {
                Assert.Equal(0, (await node.SendAsync("POST", "/v1/topics/orders/batch", batch)).Json.GetProperty("failed").GetInt32());
            }

            await Eventually.TrueAsync(
                async () => await MetricAsync(node, "goqueue_tracing_export_dropped_total") > 0,
                "what did not fit is counted"
            );
            // the node has it all the same
            Assert.Equal(1, (await node.SendAsync("GET", "/v1/traces?limit=1")).Json.GetProperty("messages").GetArrayLength());
        }

        never.SetResult();
        await collector.DisposeAsync();
    }

    private static string All(MockCollector collector) => string.Concat(collector.Requests.Select(static request => request.Body));

    private static async Task PublishAsync(TestNode node, string topic, string message)
    {
        await node.SendAsync("POST", "/v1/topics", $$"""{"name":"{{topic}}","partitions":1,"tracing":"100%"}""");
        Assert.True((await node.SendAsync("POST", $"/v1/topics/{topic}/publish", message)).Json.TryGetProperty("offset", out _));
    }

    private static async Task<double> MetricAsync(TestNode node, string name)
    {
        using HttpClient http = new();
        string metrics = await http.GetStringAsync(new Uri($"http://{node.Host.Addresses.Metrics}/metrics"));
        string? line = metrics.Split('\n').FirstOrDefault(line => line.StartsWith(name + " ", StringComparison.Ordinal));
        return line is null ? 0 : double.Parse(line.Split(' ')[1], System.Globalization.CultureInfo.InvariantCulture);
    }
}
