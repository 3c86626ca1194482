using System.Net;
using System.Text.Json;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Grpc;

namespace GoQueue.Server.Tests.Rest;

/// <summary>The recorded lives of messages over REST and gRPC. What is recorded is tested where it is.</summary>
public sealed class TraceTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task W4_a_message_is_found_by_its_trace_and_its_traceparent_is_delivered_as_it_came()
    {
        Assert.Equal(
            HttpStatusCode.Created,
            (await node.SendAsync("POST", "/v1/topics", """{"name":"traced","partitions":1,"tracing":"100%"}""")).Status
        );
        string[] parents = [Parent, Parent.ToUpperInvariant(), "not a traceparent"];
        foreach (string parent in parents)
        {
            await node.SendAsync(
                "POST",
                "/v1/topics/traced/publish",
                $$$"""{"key":"k","value":1,"headers":{"traceparent":"{{{parent}}}","tracestate":"a=b"}}"""
            );
        }

        JsonElement polled = (await node.SendAsync("POST", "/v1/groups/billing/poll", """{"topic":"traced","max":10}""")).Json.GetProperty(
            "messages"
        );
        Assert.Equal(
            parents,
            polled.EnumerateArray().Select(static message => message.GetProperty("headers").GetProperty("traceparent").GetString())
        );
        await node.SendAsync(
            "POST",
            "/v1/groups/billing/nack",
            $$"""{"receipts":["{{polled[0].GetProperty("receipt").GetString()}}"],"reason":"no stock","delayMs":600000}"""
        );

        JsonElement found = Assert.Single(
            (await node.SendAsync("GET", "/v1/traces/4bf92f3577b34da6a3ce929d0e0e4736")).Json.GetProperty("messages").EnumerateArray()
        );
        Assert.Equal(
            (Parent, "retrying", "k"),
            (found.GetProperty("traceparent").GetString(), found.GetProperty("status").GetString(), found.GetProperty("key").GetString())
        );
        Assert.Equal(
            ["received", "stored", "replicated", "leased", "nacked"],
            found.GetProperty("events").EnumerateArray().Select(static one => one.GetProperty("step").GetString())
        );
        Assert.Equal("no stock", found.GetProperty("events")[4].GetProperty("reason").GetString());

        Assert.Equal(3, Count(await node.SendAsync("GET", "/v1/traces/search?topic=traced&key=k")));
        Assert.Equal(2, Count(await node.SendAsync("GET", "/v1/traces/search?topic=traced&status=in-work")));
        Assert.Equal(1, Count(await node.SendAsync("GET", "/v1/traces/search?topic=traced&partition=0&offset=1")));
        Assert.Equal(0, Count(await node.SendAsync("GET", "/v1/traces/search?topic=traced&minDuration=1h")));
        Assert.Equal(2, Count(await node.SendAsync("GET", "/v1/traces?limit=2")));
        Assert.True((await node.SendAsync("GET", "/v1/traces/stats")).Json.GetProperty("nodes")[0].GetProperty("recorded").GetInt64() >= 7);

        using GrpcWireClient client = new(new Uri($"http://{node.Host.Addresses.Grpc}"));
        GrpcAnswer answer = await client.CallAsync("/goqueue.v1.Traces/Search", new TracesSearchRequest { Topic = "traced", Limit = 1001 });
        Assert.Equal("INVALID_ARGUMENT", answer.ErrorName);
    }

    [Theory]
    [InlineData("/v1/traces/4BF92F3577B34DA6A3CE929D0E0E4736", "lowercase")]
    [InlineData("/v1/traces/search?offset=1", "topic and partition")]
    [InlineData("/v1/traces/search?status=lost", "dead-lettered")]
    [InlineData("/v1/traces/search?minDuration=long", "500ms")]
    [InlineData("/v1/traces?limit=0", "1 to 1000")]
    public async Task What_makes_no_sense_is_refused_with_what_does(string path, string expected)
    {
        RestAnswer answer = await node.SendAsync("GET", path);

        answer.IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        Assert.Contains(expected, answer.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_says_what_is_recorded_in_words_that_are_checked()
    {
        (await node.SendAsync("POST", "/v1/topics", """{"name":"wrong","tracing":"some"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_CONFIGURATION"
        );
        (await node.SendAsync("GET", "/v1/traces/search?topic=nowhere")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TOPIC");
        await node.CreateTopicAsync("quiet");
        Assert.Equal(
            "failures",
            (await node.SendAsync("GET", "/v1/topics/quiet")).Json.GetProperty("settings").GetProperty("tracing").GetString()
        );
        Assert.Equal(
            "flagged+1%",
            (await node.SendAsync("PATCH", "/v1/topics/quiet", """{"tracing":"1% + flagged"}"""))
                .Json.GetProperty("settings")
                .GetProperty("tracing")
                .GetString()
        );
    }

    private static int Count(RestAnswer answer) => answer.Json.GetProperty("messages").GetArrayLength();
}
