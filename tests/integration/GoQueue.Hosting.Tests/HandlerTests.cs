using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Serialization;
using OpenTelemetry.Trace;

namespace GoQueue.Hosting.Tests;

public sealed class HandlerTests : HostTest
{
    [Fact]
    public async Task Each_message_gets_its_own_scope_and_the_handler_of_its_type()
    {
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddTopic("orders", 1)
                .AddHandler<OrderPlaced, ScopedHandler>("orders", "billing")
                .AddHandler<OrderCancelled>("orders", "billing", RecordAsync)
                .Services.AddSingleton(Handled)
        );

        await PublishAsync(host, new OrderPlaced(1));
        await PublishAsync(host, new OrderPlaced(2));
        await PublishAsync(host, new OrderCancelled(1));

        await HandledAsync(3);
        Assert.Equal(["disposed after 1", "disposed after 2", new OrderCancelled(1)], Handled.ToArray());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_configured_filter_selects_the_handled_messages()
    {
        IHost host = await StartAsync(
            goqueue => goqueue.AddTopic("orders", 1).AddHandler<OrderPlaced>("orders", "billing", RecordAsync),
            "GoQueue:Groups:billing:Filter=key in ['eu']",
            "GoQueue:Groups:billing:GroupConcurrency=1"
        );

        await PublishAsync(host, new OrderPlaced(1), new() { Key = "us" });
        await PublishAsync(host, new OrderPlaced(2), new() { Key = "eu" });

        await HandledAsync(1);
        Assert.Equal([new OrderPlaced(2)], Handled.ToArray());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("ordered")]
    [Trait("Speed", "Slow")]
    public async Task An_exception_reaches_the_log_the_span_and_the_dead_letter_after_the_groups_attempts(string? key)
    {
        List<Activity> spans = [];
        IHost host = await StartAsync(
            goqueue =>
                goqueue
                    .AddTopic("orders", 1, new() { RetryBackoff = TimeSpan.FromMinutes(1) })
                    .AddHandler<OrderPlaced>("orders", "billing", DeclineCardAsync, group => group.KeepKeyOrder = key is not null)
                    .Services.AddOpenTelemetry()
                    .WithGoQueue()
                    .WithTracing(tracing => tracing.AddInMemoryExporter(spans)),
            "GoQueue:Groups:billing:MaxAttempts=4",
            "GoQueue:Groups:billing:RetrySchedule:0=10ms",
            "GoQueue:Groups:billing:RetrySchedule:1=20ms"
        );

        await PublishAsync(host, new OrderPlaced(1), new() { Key = key });

        Assert.Matches($"^InvalidOperationException: declined.*\n.*{nameof(DeclineCardAsync)}", (await DeadLetterAsync()).Reason);
        Assert.Equal([1, 2, 3, 4], Handled.Cast<int>());
        await Log.ContainsAsync(nameof(DeclineCardAsync));
        Assert.Contains(spans.ToArray().OfType<Activity>().SelectMany(span => span.Events).SelectMany(one => one.Tags), tag =>
            tag.Key == "exception.stacktrace" && $"{tag.Value}".Contains(nameof(DeclineCardAsync))
        );
    }

    [Theory]
    [InlineData("{", "OrderPlaced", "Cannot deserialize the payload as OrderPlaced")]
    [InlineData("""{"id":"x"}""", "OrderPlaced", "$.id")]
    [InlineData("null", "OrderPlaced", "the payload is null")]
    [InlineData("{}", "Refund", "Unknown message type 'Refund'; the group handles OrderPlaced")]
    [Trait("Speed", "Slow")]
    public async Task An_unusable_message_is_dead_lettered_and_the_next_is_handled(string payload, string type, string reason)
    {
        IHost host = await StartAsync(
            goqueue => goqueue.AddTopic("orders", 1).AddHandler<OrderPlaced>("orders", "billing", RecordAsync),
            "GoQueue:Groups:billing:UnknownTypeTimeout=1s"
        );

        await PublishAsync(
            host,
            Encoding.UTF8.GetBytes(payload),
            new() { Headers = new Dictionary<string, string> { ["message-type"] = type } }
        );
        await PublishAsync(host, Encoding.UTF8.GetBytes("\uFEFF{\"Id\":7}\r\n"));

        DeadLetter letter = await DeadLetterAsync();
        Assert.Contains(reason, letter.Reason);
        Assert.Equal(payload, letter.Message.ValueText);
        await Log.ContainsAsync(reason);
        await HandledAsync(1);
        Assert.Equal(new OrderPlaced(7), Assert.Single(Handled));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_group_can_ignore_unknown_types()
    {
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddTopic("orders", 1)
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync, group => group.IgnoreUnknownTypes = true)
        );

        await PublishAsync(host, new OrderCancelled(1));
        await PublishAsync(host, new { id = 2 });

        await HandledAsync(1);
        await host.StopAsync();
        Assert.Equal(new OrderPlaced(2), Assert.Single(Handled));
        Assert.Empty(await Broker.Client.DeadLetters.PeekAsync("orders").ToListAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_handler_that_hangs_times_out()
    {
        IHost host = await StartAsync(
            goqueue =>
                goqueue
                    .AddTopic("orders", 1, new() { MaxAttempts = 1 })
                    .AddHandler<OrderPlaced>("orders", "billing", (_, _, _) => new TaskCompletionSource().Task),
            "GoQueue:Groups:billing:HandlerTimeout=10ms"
        );

        await PublishAsync(host, new OrderPlaced(1));

        Assert.Contains("exceeded HandlerTimeout", (await DeadLetterAsync()).Reason);
        await Log.ContainsAsync("ignores its cancellation token");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Delayed_and_scheduled_messages_work_with_source_generation_and_a_changed_schedule()
    {
        await StartAsync(goqueue => goqueue.AddTopic("orders", 1).AddSchedule("orders", "regular", "0 0 29 2 *", new OrderPlaced(0)));
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddJsonContext(OrderJson.Default)
                .AddTopic("orders", 2)
                .AddSchedule("orders", "regular", ScheduleRule.OfInterval(TimeSpan.FromHours(1)), new OrderPlaced(3))
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
        );

        await PublishAsync(host, new OrderPlaced(2), new() { Delay = TimeSpan.FromMinutes(30) });
        Assert.Contains(await Broker.Client.Delayed.ListAsync("orders"), pending => pending.ValueText == """{"id":2}""");
        await Broker.AdvanceAsync(TimeSpan.FromHours(1));

        await Eventually.TrueAsync(() => Handled.Contains(new OrderPlaced(2)) && Handled.Contains(new OrderPlaced(3)), "both are handled");
        await Log.ContainsAsync("exists with Partitions 1; the declared value 2 was not applied");
    }

    [Fact]
    public async Task A_type_without_generated_metadata_and_a_duplicate_handler_fail_at_startup()
    {
        await Assert.ThrowsAsync<NotSupportedException>(() =>
            StartAsync(goqueue => goqueue.AddJsonContext(OrderJson.Default).AddHandler<OrderCancelled>("orders", "billing", RecordAsync))
        );
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync(goqueue =>
                goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync).AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
            )
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_serializer_can_be_replaced()
    {
        IHost host = await StartAsync(goqueue =>
            goqueue
                .UseSerializer(new OneByteSerializer())
                .AddTopic("orders", 1)
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
                .AddHandler<byte[]>("orders", "audit", RecordAsync)
        );

        await PublishAsync(host, new OrderPlaced(7));

        await HandledAsync(2);
        Assert.Contains(new OrderPlaced(7), Handled);
        Assert.Equal([7], Handled.OfType<byte[]>().Single());
    }

    private Task DeclineCardAsync(OrderPlaced order, MessageContext context, CancellationToken cancellationToken)
    {
        Handled.Enqueue(context.Attempt);
        throw new InvalidOperationException("declined" + new string('!', 2000));
    }

    private sealed class ScopedHandler(ConcurrentQueue<object> handled) : IMessageHandler<OrderPlaced>, IDisposable
    {
        private int sum;

        public Task HandleAsync(OrderPlaced message, MessageContext context, CancellationToken cancellationToken) =>
            Task.FromResult(sum += message.Id);

        public void Dispose() => handled.Enqueue($"disposed after {sum}");
    }

    private sealed class OneByteSerializer : IMessageSerializer
    {
        public string ContentType => "application/octet-stream";

        public byte[] Serialize(object message) => [(byte)((OrderPlaced)message).Id];

        public object Deserialize(ReadOnlySpan<byte> payload, Type type) => new OrderPlaced(payload[0]);
    }
}

[JsonSerializable(typeof(OrderPlaced))]
internal sealed partial class OrderJson : JsonSerializerContext;
