using System.Net;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Access;

/// <summary>What waits for its time says who published it, and the message itself stays as it was published.</summary>
public sealed class ProducerOfDelayedTests : IAsyncLifetime
{
    private SecureNode node = null!;
    private string ann = string.Empty;

    public async Task InitializeAsync()
    {
        node = await SecureNode.StartAsync();
        ann = await node.CreateKeyAsync("ann", "admin");
        await node.SendAsync(ann, "POST", "/v1/topics", """{"name":"orders","partitions":1,"maxMessageBytes":2048}""");
    }

    public async Task DisposeAsync() => await node.DisposeAsync();

    [Fact]
    public async Task Every_way_to_delay_a_message_names_its_producer()
    {
        await node.SendAsync(ann, "POST", "/v1/topics/orders/publish", """{"value":"one","delay":"1h"}""");
        await node.SendAsync(
            ann,
            "POST",
            "/v1/topics/orders/batch",
            """{"messages":[{"key":"k","value":"two","delay":"2h"},{"key":"k","value":"three","delay":"3h"}]}"""
        );
        string transaction = (await node.SendAsync(ann, "POST", "/v1/transactions/begin", """{"transactionalId":"t"}"""))
            .Json.GetRawText()
            .Trim('{', '}');
        await node.SendAsync(
            ann,
            "POST",
            "/v1/transactions/publish",
            $$"""{{{transaction}},"topic":"orders","value":"four","delay":"4h"}"""
        );
        await node.SendAsync(ann, "POST", "/v1/transactions/commit", $$"""{{{transaction}}}""");
        await using GoQueueClient client = node.Connect(node.AdminKey);
        await client.Delayed.PublishAsync("orders", ProducerMessage.OfText(null, "five"), TimeSpan.FromHours(5));

        IReadOnlyList<WaitingMessage> waiting = [];
        await Testing.Eventually.TrueAsync(
            async () => (waiting = await client.Delayed.ListAsync("orders", 10)).Count == 5,
            "the transaction has ended in the partition"
        );

        Assert.Equal(
            [("one", "ann"), ("two", "ann"), ("three", "ann"), ("four", "ann"), ("five", "admin-key-file")],
            waiting.Select(static message => (message.ValueText, message.Producer))
        );
        Assert.All(waiting, static message => Assert.Empty(message.Headers));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_producer_stays_when_another_user_moves_the_message_and_readers_get_only_the_headers_that_were_published()
    {
        await node.SendAsync(
            ann,
            "POST",
            "/v1/topics/orders/publish",
            """{"value":"v","headers":{"goqueue-producer":"bob"},"delay":"1h"}"""
        );
        await node.SendAsync(node.AdminKey, "PATCH", "/v1/topics/orders/delayed/0/0", """{"deliverAt":"2099-01-01T00:00:00Z"}""");

        JsonElement waiting = (await node.SendAsync(ann, "GET", "/v1/topics/orders/delayed/0/0")).Json;
        Assert.Equal(
            ("ann", """{"goqueue-producer":"bob"}"""),
            (waiting.GetProperty("producer").GetString(), waiting.GetProperty("headers").GetRawText())
        );

        await node.SendAsync(ann, "PATCH", "/v1/topics/orders/delayed/0/0", """{"deliverAt":0}""");
        JsonElement headers = (await node.SendAsync(ann, "GET", "/v1/topics/orders/partitions/0/messages?waitMs=30000"))
            .Json.GetProperty("messages")[0]
            .GetProperty("headers");
        Assert.Equal(["goqueue-producer", "goqueue-deliver-at"], headers.EnumerateObject().Select(static header => header.Name));
        Assert.Equal("bob", headers.GetProperty("goqueue-producer").GetString());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_largest_message_that_a_topic_takes_can_be_delayed()
    {
        int size = 2000;
        while (
            (await node.SendAsync(ann, "POST", "/v1/topics/orders/publish", $$"""{"value":"{{new string('x', size)}}"}""")).Status
            == HttpStatusCode.RequestEntityTooLarge
        )
        {
            size--;
        }

        Assert.InRange(size, 1900, 1999);
        Assert.Equal(
            HttpStatusCode.OK,
            (
                await node.SendAsync(ann, "POST", "/v1/topics/orders/publish", $$"""{"value":"{{new string('x', size)}}","delay":"1h"}""")
            ).Status
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_schedule_names_who_made_it_first()
    {
        const string Daily = """{"topic":"orders","name":"daily","every":"1d","message":{"value":"v"}}""";
        await node.SendAsync(ann, "POST", "/v1/schedules", Daily);

        RestAnswer repeated = await node.SendAsync(node.AdminKey, "POST", "/v1/schedules", Daily);

        Assert.Equal((HttpStatusCode.Created, "ann"), (repeated.Status, repeated.Json.GetProperty("producer").GetString()));
        Assert.Equal("""{"goqueue-schedule":"daily"}""", repeated.Json.GetProperty("message").GetProperty("headers").GetRawText());
        Assert.Equal(
            "ann",
            (await node.SendAsync(ann, "GET", "/v1/schedules")).Json.GetProperty("schedules")[0].GetProperty("producer").GetString()
        );
        Assert.Equal(
            "ann",
            (await node.SendAsync(ann, "GET", "/v1/topics/orders/delayed"))
                .Json.GetProperty("messages")[0]
                .GetProperty("producer")
                .GetString()
        );
    }
}
