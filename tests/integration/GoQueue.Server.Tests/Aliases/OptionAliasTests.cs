using System.Net;
using System.Text.Json;
using GoQueue.Server.Configuration;
using GoQueue.Server.Hosting.DataDirectory;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Processes;
using GoQueue.Testing;
using Microsoft.Extensions.Logging;

namespace GoQueue.Server.Tests.Aliases;

/// <summary>The configuration file and the variables of the original specification.</summary>
public sealed class OptionAliasTests : IDisposable
{
    private const string Example = """
        broker:
          nodeId: ${GOQUEUE_NODE_ID:node-1}
          dataDir: ${GOQUEUE_DATA_DIR:/var/lib/goqueue}
          listeners:
            http: ":8080"
            grpc: ":9000"
            internal: ":7000"
        storage:
          segmentSize: 1073741824
          indexIntervalBytes: 4096
          timeIndexIntervalMs: 1000
          fsync:
            mode: "interval"
            intervalMs: 1000
        defaults:
          topic:
            partitions: 6
            replicationFactor: 1
            retention:
              hours: 168
              bytes: -1
          delivery:
            visibilityTimeout: 30s
            maxRetries: 3
            dlqEnabled: true
        consumer:
          sessionTimeout: 30s
          heartbeatInterval: 10s
          maxPollRecords: 500
          rebalanceProtocol: cooperative
        producer:
          batchSize: 16384
          lingerMs: 5
          acks: leader
        metrics:
          enabled: true
          listen: ":9090"
        logging:
          level: info
          format: json
        """;

    private readonly TempFolder folder = new();

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData("", "\n")]
    [InlineData("\uFEFF", "\t# comment\r\n")]
    public void Each_key_of_the_example_sets_an_option_or_causes_a_warning(string start, string lineEnd)
    {
        ConfigurationOutcome loaded = Load(start + Example.ReplaceLineEndings(lineEnd), "GOQUEUE_NODE_ID=n7");

        Assert.Empty(loaded.Problems);
        Assert.Equal(28, OptionAliases.All.Count);
        Assert.All(OptionAliases.All, alias =>
            Assert.True(
                alias.Target is { } option
                    ? loaded.Values.GivenFor(option).Any(value => value.Alias == alias)
                    : loaded.Warnings.Any(warning => warning.StartsWith(alias.Key, StringComparison.Ordinal)),
                alias.Key
            )
        );
        ServerOptions options = loaded.Options!;
        Assert.Equal(("n7", "/var/lib/goqueue", IPAddress.Loopback), (options.NodeId.Value, options.DataDirectory, options.Listeners.Bind));
        Assert.Equal((LogLevel.Information, LogFormat.Json), (options.Logging.Level, options.Logging.Format));
        Assert.Equal(TimeSpan.FromSeconds(10), options.Broker.Groups.HeartbeatInterval);
        Assert.Contains(loaded.Warnings, static warning => warning.Contains("lose acknowledged messages", StringComparison.Ordinal));
        Assert.Contains(loaded.Warnings, static warning => warning.Contains("one replica", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_example_starts_a_broker_whose_topics_have_its_defaults()
    {
        string data = Path.Combine(folder.Path, "data");
        using ServerProcessHandle server = ServerProcessHandle.Start(
            [
                ("GOQUEUE_DATA_DIR", data),
                ("GOQUEUE_HTTP_ADDR", ":0"),
                ("GOQUEUE_GRPC_ADDR", ":0"),
                ("GOQUEUE_METRICS_ADDR", ":0"),
                ("GOQUEUE_LOG_LEVEL", "info"),
            ],
            ["--config", Write(Example), "--peer-port", "0"]
        );
        using HttpClient http = await server.ReadyAsync();
        using StringContent body = new("""{"name":"orders"}""", null, "application/json");
        using HttpResponseMessage created = await http.PostAsync(new Uri("/v1/topics", UriKind.Relative), body);

        JsonElement topic = JsonSerializer.Deserialize<JsonElement>(await created.Content.ReadAsStringAsync());
        string[] names = ["segmentBytes", "flushMode", "maxAttempts", "retentionMs", "retentionBytes"];
        Assert.Equal(
            ["1073741824", "interval", "4", "604800000", "-1"],
            names.Select(name => topic.GetProperty("settings").GetProperty(name).ToString())
        );
        Assert.Equal(6, topic.GetProperty("partitions").GetArrayLength());
        await Eventually.TrueAsync(() => server.Errors.Contains("producer.acks", StringComparison.Ordinal), "the warnings are logged");

        // The node can restart with these variables, even on a public address.
        Assert.Empty(Upgrade(string.Empty, $"GOQUEUE_DATA_DIR={data}", "GOQUEUE_HTTP_ADDR=0.0.0.0:8081"));
    }

    [Fact]
    public async Task Topic_defaults_apply_unless_a_topic_needs_other_values()
    {
        await using TestNode node = await TestNode.StartAsync([
            "storage.segmentSize=1048576",
            "storage.fsync.intervalMs=50",
            "defaults.delivery.visibilityTimeout=5s",
            "defaults.delivery.dlqEnabled=false",
            "defaults.topic.replicationFactor=2",
        ]);
        Assert.Contains(
            "of the 2 brokers",
            (await node.SendAsync("POST", "/v1/topics", """{"name":"a"}""")).Detail,
            StringComparison.Ordinal
        );
        await node.CreateTopicAsync("large", settings: """{"maxMessageBytes":2000000,"replicationFactor":1}""");

        JsonElement settings = (await node.SendAsync("GET", "/v1/topics/large")).Json.GetProperty("settings");
        string[] names = ["segmentBytes", "flushIntervalMs", "visibilityMs", "deadLetter"];
        Assert.Equal(["2000000", "50", "5000", "False"], names.Select(name => settings.GetProperty(name).ToString()));
    }

    [Fact]
    public async Task A_dead_letter_topic_is_flushed_whatever_the_default()
    {
        await using TestNode node = await TestNode.StartAsync(["storage.fsync.mode=none"]);
        await node.CreateTopicAsync("orders", settings: """{"flushMode":"interval"}""");
        await node.PublishAsync("orders", """{"value":"a"}""");
        RestAnswer polled = await node.SendAsync("GET", "/v1/groups/billing/poll?topic=orders&waitMs=5000");
        JsonElement receipt = polled.Json.GetProperty("messages")[0].GetProperty("receipt");
        await node.SendAsync("POST", "/messages/reject?group=billing", $$"""{"receipts":["{{receipt}}"]}""");

        await Eventually.TrueAsync(async () => (await DescribeAsync()).Status == HttpStatusCode.OK, "the dead-letter topic exists");
        Assert.Equal("flush", (await DescribeAsync()).Json.GetProperty("settings").GetProperty("flushMode").GetString());

        Task<RestAnswer> DescribeAsync() => node.SendAsync("GET", "/v1/topics/orders.dlq");
    }

    [Theory]
    [InlineData("http-port: 1\nbroker.listeners.http: ':2'", "", "sets it to '2'")]
    [InlineData("", "GOQUEUE_DATA=/a GOQUEUE_DATA_DIR=/b", "sets it to '/b'")]
    [InlineData("bind: 0.0.0.0", "GOQUEUE_METRICS_ADDR=127.0.0.1:9090", "sets bind to '0.0.0.0'")]
    [InlineData("", "GOQUEUE_HTTP_ADDR=0.0.0.0:8080", "authentication is disabled")]
    [InlineData("", "GOQUEUE_HTTP_ADDR=broker:8080", "expected :PORT or HOST:PORT")]
    [InlineData("defaults.topic.retention.hours: 7d", "", "defaults.topic.retention.hours = '7d'")]
    [InlineData("defaults.delivery.maxRetries: -1", "", "expected 0 to 999 retries")]
    [InlineData("broker.dataDir: ~/goqueue", "", "instead of ~")]
    [InlineData("broker.dataDir: $HOME/goqueue", "", "instead of ~")]
    [InlineData("broker.dataDir: null", "", "expected a directory path")]
    [InlineData("broker.nodeID: a", "", "did you mean broker.nodeId?")]
    public void Conflicts_and_invalid_values_are_errors(string file, string variables, string error) =>
        Assert.Contains(
            error,
            Assert.Single(Load(file, variables.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Problems),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("topics.default-retention: 7d\ndefaults.topic.retention.hours: 168", "A=1", "topics.default-retention", "168h")]
    [InlineData("http-port: 1\nbroker:", "GOQUEUE_HTTP_ADDR=[::1]:2", "http-port", "2")]
    [InlineData("data: ${GOQUEUE_DATA_DIR}/n1", "GOQUEUE_DATA_DIR=/a", "data", "/a/n1")]
    [InlineData("data: /a", "GOQUEUE_DATA_DIR=", "data", "/a")]
    [InlineData("broker.dataDir: ${GOQUEUE_DATA_DIR:/a}", "GOQUEUE_DATA_DIR=", "data", "/a")]
    [InlineData("broker.nodeId: ${ID:a}", "ID=b\r", "node-id", "b")]
    [InlineData("data: /a", "GOQUEUE_DATA_DIR=/b\r", "data", "/b")]
    [InlineData("data: /a", "GOQUEUE_HTTP_ADDR=:2\r", "http-port", "2")]
    [InlineData("storage.fsync.mode: every", "A=1", "topics.default-flush-mode", "flush")]
    public void Aliases_follow_the_usual_precedence(string file, string variable, string key, string expected)
    {
        ConfigurationOutcome loaded = Load(file, variable);

        Assert.Empty(loaded.Problems);
        Assert.Equal(expected, loaded.Values.TextOf(OptionCatalog.Find(key)!));
    }

    [Fact]
    public void The_data_option_warns_that_it_uses_a_tilde_literally() =>
        Assert.Contains(Path.GetFullPath("~/a"), Assert.Single(Load("data: ~/a").Warnings), StringComparison.Ordinal);

    [Fact]
    public async Task A_formerly_ignored_variable_neither_empties_nor_exposes_an_existing_node()
    {
        string former = Path.Combine(folder.Path, "former");
        string named = Path.Combine(folder.Path, "named");
        string file = $"data: '{former}'";
        string open = file + "\nbind: 0.0.0.0";
        Assert.Empty(Upgrade(open, $"GOQUEUE_DATA_DIR={named}", "GOQUEUE_HTTP_ADDR=:8081"));
        DataDirectoryClaim.Take(TestNode.Options(former, []), TimeProvider.System).Dispose();

        Assert.Contains("new port", Assert.Single(Upgrade(open, "GOQUEUE_HTTP_ADDR=:8081")), StringComparison.Ordinal);
        Assert.Contains("GOQUEUE_BIND", Assert.Single(Upgrade(file, "GOQUEUE_GRPC_ADDR=0.0.0.0:9000")), StringComparison.Ordinal);
        Assert.Empty(Upgrade(open, "GOQUEUE_HTTP_ADDR=:8080", $"GOQUEUE_DATA_DIR={former}/"));
        Assert.Empty(Upgrade(open, "GOQUEUE_HTTP_ADDR=:8081", "GOQUEUE_HTTP_PORT=8081"));
        Assert.Empty(Upgrade(file, "GOQUEUE_HTTP_ADDR=:8081"));
        Assert.Single(Upgrade(open + "\nbroker.listeners.http: ${GOQUEUE_HTTP_ADDR}", "GOQUEUE_HTTP_ADDR=:8081"));
        Assert.Empty(Upgrade(file, $"GOQUEUE_DATA_DIR={named}", $"GOQUEUE_DATA={named}"));

        using ServerProcessHandle server = ServerProcessHandle.Start([("GOQUEUE_DATA_DIR", named)], ["--config", Write(file)]);
        Assert.Equal(2, (await server.EndAsync()).ExitCode);
        Assert.Contains($"without its data in {former}", server.Errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(named));
    }

    [Fact]
    public void The_reference_lists_every_key_and_variable()
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference", "aliases.md"));

        Assert.All(
            OptionAliases.All.SelectMany(static alias => new[] { alias.Key, alias.Variable, alias.Target?.Key }).OfType<string>(),
            name => Assert.Contains($"`{name}`", page, StringComparison.Ordinal)
        );
    }

    private string[] Upgrade(string file, params string[] variables) => [.. FormerlyIgnoredVariables.Check(Load(file, variables).Values)];

    private ConfigurationOutcome Load(string file, params string[] variables) =>
        ConfigurationLoader.Load(
            ["--config", Write(file)],
            variables
                .Select(static one => one.Split('=', 2))
                .ToDictionary(static pair => pair[0], static pair => pair[1], StringComparer.Ordinal)
        );

    private string Write(string yaml)
    {
        string path = Path.Combine(folder.Path, "config.yaml");
        File.WriteAllText(path, yaml);
        return path;
    }
}
