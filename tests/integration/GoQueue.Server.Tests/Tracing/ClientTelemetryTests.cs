using System.Diagnostics;
using System.Text;
using GoQueue.Client;
using GoQueue.Core.Records;
using GoQueue.Server.Tests.Fixtures;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace GoQueue.Server.Tests.Tracing;

/// <summary>The SDK listens to every client of the process, so the messages of a concurrent test would get a trace header.</summary>
[CollectionDefinition(nameof(ClientTelemetryTests), DisableParallelization = true)]
public sealed class ClientTelemetryRunsAlone;

/// <summary>Spans and metrics of the .NET client, as the OpenTelemetry SDK gets them.</summary>
[Collection(nameof(ClientTelemetryTests))]
public sealed class ClientTelemetryTests
{
    [Fact]
    public async Task W5_a_message_carries_the_context_of_its_producer_and_its_consumer_links_there()
    {
        List<Activity> spans = [];
        List<Metric> metrics = [];
        using TracerProvider tracing = Sdk.CreateTracerProviderBuilder()
            .AddSource(GoQueueTelemetry.SourceName)
            .AddInMemoryExporter(spans)
            .Build();
        using MeterProvider metering = Sdk.CreateMeterProviderBuilder()
            .AddMeter(GoQueueTelemetry.MeterName)
            .AddInMemoryExporter(metrics)
            .Build();
        await using TestNode node = await TestNode.StartAsync();
        await using GoQueueClient client = GoQueueClient.Connect($"http://{node.Host.Addresses.Grpc}");
        await client.Admin.CreateTopicAsync("spans", 1);
        RecordHeader other = RecordHeader.OfText("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01");
        await using (GoQueueProducer producer = client.CreateProducer())
        {
            await producer.SendAsync("spans", ProducerMessage.OfText(null, "a"));
            await producer.SendAsync("spans", ProducerMessage.OfText(null, "b") with { Headers = new[] { other } });
            await producer.EnqueueAsync("spans", ProducerMessage.OfText(null, "c"));
        }

        List<GroupMessage> got = [];
        using CancellationTokenSource stop = new();
        await using (
            GoQueueGroupConsumer consumer = client.CreateGroupConsumer(
                new GroupConsumerOptions
                {
                    Group = "readers",
                    Topics = ["spans"],
                    Concurrency = 1,
                }
            )
        )
        {
            await consumer.RunAsync(
                (message, _) =>
                {
                    got.Add(message);
                    return got.Count == 3 ? stop.CancelAsync() : Task.CompletedTask;
                },
                stop.Token
            );
        }

        tracing.ForceFlush();
        metering.ForceFlush();
        Activity[] ours = [.. spans.Where(static span => span.DisplayName.EndsWith(" spans", StringComparison.Ordinal))];

        Assert.Equal(
            [("send spans", ActivityKind.Producer), ("send spans", ActivityKind.Client), ("create spans", ActivityKind.Producer)],
            ours.Where(static span => span.DisplayName[0] is 's' or 'c').Select(static span => (span.DisplayName, span.Kind))
        );
        Assert.Equal(
            [ours[0].SpanId.ToHexString(), "00f067aa0ba902b7", ours[2].SpanId.ToHexString()],
            got.Select(static message => message.TraceContext!.Value.SpanId.ToHexString())
        );
        // W4: never rewritten
        Assert.Equal(other.Value.ToArray(), got[1].Headers.Single(static header => header.Key == "traceparent").Value.ToArray());

        Activity[] processed = [.. ours.Where(static span => span.DisplayName == "process spans")];
        Assert.Equal(
            got.Select(static message => message.TraceContext!.Value.SpanId),
            processed.Select(static span => Assert.Single(span.Links).Context.SpanId)
        );
        Assert.All(processed, static span =>
            Assert.Equal((ActivityKind.Consumer, "readers"), (span.Kind, span.GetTagItem("messaging.consumer.group.name")))
        );
        Assert.Contains(ours, static span => span.DisplayName == "poll spans" && span.Links.Any());
        Assert.Equal("goqueue", ours[0].GetTagItem("messaging.system"));
        Assert.Equal(
            [
                "messaging.client.consumed.messages",
                "messaging.client.operation.duration",
                "messaging.client.sent.messages",
                "messaging.process.duration",
            ],
            metrics.Select(static metric => metric.Name).Distinct().Order()
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Every_delayed_publish_has_a_span_and_carries_its_context()
    {
        List<Activity> spans = [];
        using TracerProvider tracing = Sdk.CreateTracerProviderBuilder()
            .AddSource(GoQueueTelemetry.SourceName)
            .AddInMemoryExporter(spans)
            .Build();
        await using TestNode node = await TestNode.StartAsync();
        await using GoQueueClient client = GoQueueClient.Connect($"http://{node.Host.Addresses.Grpc}");
        await client.Admin.CreateTopicAsync("later", 1);
        ProducerMessage message = ProducerMessage.OfText(null, "a");
        DateTimeOffset due = DateTimeOffset.UtcNow.AddHours(1);
        using Activity request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();

        await client.Delayed.PublishAsync("later", [message, message], due);
        await client.Delayed.ReplaceAsync("later", "reminder", message, due);
        await using (GoQueueTransaction transaction = await client.Transactions.BeginAsync("delays"))
        {
            await transaction.PublishDelayedAsync("later", message, due);
            await transaction.CommitAsync();
        }

        IReadOnlyList<WaitingMessage> waiting = [];
        await GoQueue.Testing.Eventually.TrueAsync(
            async () => (waiting = await client.Delayed.ListAsync("later")).Count == 4,
            "all are scheduled"
        );
        Activity[] sent = [.. spans.ToArray().Where(static span => span?.DisplayName == "send later")];
        Assert.All(sent, span => Assert.Equal(request.SpanId, span.ParentSpanId));
        Assert.Equal(
            sent.Select(static span => $"00-{span.TraceId}-{span.SpanId}-01").Order(),
            waiting
                .Select(static one => Encoding.UTF8.GetString(one.Headers.Single(static header => header.Key == "traceparent").Value.Span))
                .Order()
        );
    }

    /// <summary>Method: a request with more baggage than fits sends messages. Their handler gets on with what fits.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task W2_baggage_goes_with_a_message_in_whole_members_up_to_the_limits()
    {
        using TracerProvider tracing = Sdk.CreateTracerProviderBuilder().AddSource(GoQueueTelemetry.SourceName).Build();
        await using TestNode node = await TestNode.StartAsync();
        await using GoQueueClient client = GoQueueClient.Connect($"http://{node.Host.Addresses.Grpc}");
        await client.Admin.CreateTopicAsync("bags", 1);
        await using GoQueueProducer producer = client.CreateProducer();
        await SendAsync(members: 100, length: 5);
        await SendAsync(members: 20, length: 1000);
        await SendAsync(members: 2, length: 1, RecordHeader.OfText("baggage", "mine=1"));

        List<(string Header, KeyValuePair<string, string?>[] Baggage)> got = [];
        using CancellationTokenSource stop = new();
        await using (
            GoQueueGroupConsumer consumer = client.CreateGroupConsumer(
                new GroupConsumerOptions
                {
                    Group = "readers",
                    Topics = ["bags"],
                    Concurrency = 1,
                }
            )
        )
        {
            await consumer.RunAsync(
                (message, _) =>
                {
                    got.Add(
                        (
                            Encoding.UTF8.GetString(message.Headers.Single(static header => header.Key == "baggage").Value.Span),
                            [.. Activity.Current!.Baggage]
                        )
                    );
                    return got.Count == 3 ? stop.CancelAsync() : Task.CompletedTask;
                },
                stop.Token
            );
        }

        Assert.Equal([64, 8, 1], got.Select(static one => one.Header.Split(',').Length));
        Assert.All(got[..2], static one => Assert.InRange(one.Header.Length, 1, 8192));
        Assert.All(got[0].Baggage, static member => Assert.Equal(new string('v', 5), member.Value));
        Assert.All(got[1].Baggage, static member => Assert.Equal(new string('v', 1000), member.Value));
        Assert.Equal([64, 8, 1], got.Select(static one => one.Baggage.Length));
        Assert.Equal(("mine=1", new KeyValuePair<string, string?>("mine", "1")), (got[2].Header, got[2].Baggage[0]));

        async Task SendAsync(int members, int length, params RecordHeader[] headers)
        {
            using Activity request = new("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded };
            for (int i = 0; i < members; i++)
            {
                request.AddBaggage($"key{i}", new string('v', length));
            }

            request.Start();
            await producer.SendAsync("bags", ProducerMessage.OfText(null, "a") with { Headers = headers });
        }
    }
}
