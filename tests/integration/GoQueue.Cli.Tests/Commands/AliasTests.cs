using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Tests.Running;
using GoQueue.Cli.Values;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>The commands, flags and variables of the original specification.</summary>
[Collection(nameof(SharedBroker))]
public sealed class AliasTests(RunningBroker broker) : IDisposable
{
    private readonly InProcess cli = new();

    public void Dispose() => cli.Dispose();

    [Theory]
    [InlineData("-o json topic create -p 6 orders -r=168h", "-o json topic create --partitions 6 orders --retention 168h")]
    [InlineData("group reset-offsets --topic=orders billing --to-latest", "group reset-offsets billing --to latest -- orders")]
    [InlineData("--context config config -o json view", "--context config context -o json list")]
    [InlineData("trace search --key -n -n 5", "trace search --key -n --max 5")]
    [InlineData("topic create -- -p", "topic create -- -p")]
    [InlineData("group describe offsets", "group describe offsets")]
    [InlineData("config get view", "config get view")]
    public void Only_commands_and_flags_are_replaced(string typed, string expected) =>
        Assert.Equal(expected, string.Join(' ', CommandAliases.Rewrite(cli.Tree().Root, typed.Split(' '))));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_URL_names_either_listener(bool isHttp) =>
        Assert.Contains(
            "node-1",
            await RunAsync($"cluster nodes --server http://{(isHttp ? broker.Http : broker.Grpc)}/"),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_URL_does_not_lead_to_another_cluster_on_the_announced_port()
    {
        using TcpListener mapped = new(IPAddress.Loopback, 0);
        mapped.Start();
        string index = $$"""{"grpcPort":{{new Uri($"http://{broker.Grpc}").Port}},"clusterFingerprint":"other"}""";
        ServerAddress given = new("127.0.0.1", ((IPEndPoint)mapped.LocalEndpoint).Port, "http");

        Task<ServerAddresses> resolved = GrpcDiscovery.ResolveAsync(new ServerAddresses([given]));
        using Socket request = await mapped.AcceptSocketAsync();
        await request.ReceiveAsync(new byte[1024]);
        await request.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {index.Length}\r\n\r\n{index}"));

        Assert.Equal([given], (await resolved).All);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_examples_have_the_effect_of_their_targets()
    {
        string topic = broker.NewTopicName();
        await RunAsync("config set-context other --server 127.0.0.1:1");
        await RunAsync($"config set-context production --server http://{broker.Http}");
        await RunAsync("config use-context production");
        Assert.Contains("*         production", await RunAsync("config view"), StringComparison.Ordinal);
        Assert.Contains("node-1", await RunAsync("cluster nodes"), StringComparison.Ordinal);

        await RunAsync($"topic create {topic} -p 6 -r 48h");
        await RunAsync($"topic alter {topic} --tracing 100%");
        Assert.Equal("172800000\n", await RunAsync($"config get retentionMs --topic {topic}"));
        Assert.Equal(2, (await cli.RunAsync("topic", "create", topic, "-p", "6", "--partitions", "7")).Code);
        await RunAsync($"produce {topic} --partition 5 -m a -m b");
        Assert.Equal("a\nb\n", await RunAsync($"consume {topic} --group {topic} --max 2"));
        await RunAsync($"group reset-offsets {topic} --topic {topic} --to-earliest");
        Assert.Equal("a\n", await RunAsync($"consume {topic} --group {topic} --max 1"));
        Assert.Contains(topic, await RunAsync($"group offsets {topic}"), StringComparison.Ordinal);
        Assert.Single(await TracesAsync("trace list -n 1"));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_status_error_matches_every_kind_of_failure()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1", "--tracing", "100%");
        cli.Variables["GOQUEUE_SERVER"] = broker.Grpc;
        await RunAsync($"produce {topic} -m a -m b -m c");
        using HttpClient http = new() { BaseAddress = new Uri($"http://{broker.Http}") };
        string polled = await http.GetStringAsync(new Uri($"/v1/groups/{topic}/poll?topic={topic}", UriKind.Relative));
        JsonElement messages = JsonSerializer.Deserialize<JsonElement>(polled).GetProperty("messages");
        string[] settlements = ["ack", "nack", "reject"];
        foreach ((string settlement, JsonElement message) in settlements.Zip(messages.EnumerateArray()))
        {
            using StringContent body = new($$"""{"receipts":["{{message.GetProperty("receipt")}}"]}""", null, "application/json");
            using HttpResponseMessage response = await http.PostAsync(
                new Uri($"/messages/{settlement}?group={topic}", UriKind.Relative),
                body
            );
            response.EnsureSuccessStatusCode();
        }

        await Eventually.TrueAsync(
            async () => (await TracesAsync($"trace search --topic {topic} --status dead-lettered")).Length == 1,
            "c is dead-lettered"
        );
        JsonElement[] failed = await TracesAsync($"trace search --topic {topic} --status error");
        Assert.Equal([2, 1], failed.Select(static trace => trace.GetProperty("offset").GetInt32()));
        Assert.Single(await TracesAsync($"trace search --topic {topic} --status error -n 1"));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_context_variable_selects_the_cluster_and_must_agree_with_the_server_variable()
    {
        await RunAsync("context set other --server 127.0.0.1:1");
        await RunAsync($"context set production --server {broker.Grpc}");
        cli.Variables["GOQUEUE_CONTEXT"] = "production";
        await RunAsync("cluster nodes");
        Assert.Equal("production\n", await RunAsync("context current"));
        Assert.Contains("while GOQUEUE_CONTEXT is set", (await cli.RunAsync("context", "use", "other")).Error, StringComparison.Ordinal);

        cli.Variables["GOQUEUE_SERVER"] = $"http://{broker.Grpc}";
        await RunAsync("cluster nodes");
        cli.Variables["GOQUEUE_SERVER"] = "127.0.0.1:1";
        CommandOutcome conflict = await cli.RunAsync("cluster", "nodes");
        Assert.Equal(2, conflict.Code);
        Assert.Contains("GOQUEUE_SERVER names another address", conflict.Error, StringComparison.Ordinal);
        await RunAsync("cluster nodes --context production");

        cli.Variables.Remove("GOQUEUE_SERVER");
        cli.Variables["GOQUEUE_CONTEXT"] = "missing";
        Assert.Contains("context missing not found", (await cli.RunAsync("cluster", "nodes")).Error, StringComparison.Ordinal);
        await RunAsync($"cluster nodes --server {broker.Grpc}");
    }

    private async Task<JsonElement[]> TracesAsync(string line) =>
        [.. JsonSerializer.Deserialize<JsonElement>(await RunAsync(line + " -o json")).GetProperty("messages").EnumerateArray()];

    private async Task<string> RunAsync(string line)
    {
        CommandOutcome outcome = await cli.RunAsync(line.Split(' '));
        Assert.True(outcome.Code == 0, $"{line}: {outcome.Error}");
        return outcome.Text;
    }
}
