using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Server.Hosting;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Formation;

/// <summary>Disaster recovery and quorum changes on real nodes in this process.</summary>
public sealed class ClusterOperationsTests : IAsyncLifetime, IDisposable
{
    private readonly TempFolder folder = new();
    private readonly TestNode?[] nodes = new TestNode?[3];

    private TestNode First => nodes[0]!;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(Enumerable.Range(0, nodes.Length).Select(StopAsync));

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData("builtin")]
    [InlineData("dotnext")]
    [Trait("Speed", "Slow")]
    public async Task Drained_voters_are_demoted_and_promoted_again_when_they_return(string engine)
    {
        await StartClusterAsync(engine);

        await PostAsync("/v1/admin/brokers/n0/drain");
        await PostAsync("/v1/admin/brokers/n1/drain");
        await RolesAsync("learner learner voter");

        await PostAsync("/v1/admin/brokers/n0/undrain");
        await PostAsync("/v1/admin/brokers/n1/undrain");
        await RolesAsync("voter voter voter");
        await StopAsync(2);
        await PostAsync("/v1/admin/brokers/n2/drain"); // needs the votes of both returned nodes
    }

    [Theory]
    [InlineData("builtin")]
    [InlineData("dotnext")]
    [Trait("Speed", "Slow")]
    public async Task A_survivor_reports_its_losses_and_serves_its_messages(string engine)
    {
        await StartClusterAsync(engine);
        await First.CreateTopicAsync("orders");
        await First.CreateTopicAsync("spread", 3, """{"replicationFactor":1}""");
        await First.CreateTopicAsync("deleted");
        await First.SendAsync("DELETE", "/v1/topics/deleted");
        await PostAsync("/v1/topics/orders/publish", """{"value":"kept"}""");
        Assert.Contains("stop the node", Assert.Throws<StartupException>(() => Recover("new")).Message, StringComparison.Ordinal);
        await StopAsync(0); // leaves the ISR
        await DisposeAsync();

        string[] before = Files();
        JsonObject plan = ClusterRecovery.Run(DataOf(0), "new", isDryRun: true);
        Assert.Equal(before, Files());
        Assert.Equal(
            ["deleted none-known", "orders possible", "spread all", "spread all", "spread none"],
            plan["partitions"]!
                .AsArray()
                .Select(static partition => $"{partition!["topic"]} {partition["loss"]}")
                .Order(StringComparer.Ordinal)
        );
        Assert.Throws<StartupException>(() => Recover($"{plan["previousClusterId"]}"));

        Recover("new");
        await StartAsync(0);

        Assert.Equal("new", (await GetAsync("/v1/admin/cluster")).GetProperty("clusterId").GetString());
        Assert.Equal(3, (await GetAsync("/v1/admin/events")).GetProperty("events").GetArrayLength());
        Assert.Equal(1, (await GetAsync("/v1/admin/health")).GetProperty("underReplicatedPartitions").GetInt32());
        await First.PublishAsync("orders", """{"value":"next"}""");
        Assert.Equal("kept next", await ValuesAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_survivor_adopts_the_metadata_and_the_purges_that_it_missed_from_the_newest_backup()
    {
        string store = $"tiering.url=file://{Path.Combine(folder.Path, "store")}";
        await StartAsync(0, store);
        await First.CreateTopicAsync("orders");
        await First.CreateTopicAsync("deleted");
        await First.PublishAsync("orders", """{"value":"purged"}""");
        await First.PublishAsync("orders", """{"value":"kept"}""");
        await BackUpAsync();
        await StopAsync(0);
        string stale = Path.Combine(folder.Path, "stale");
        foreach (string file in Directory.GetFiles(DataOf(0), "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(stale, Path.GetRelativePath(DataOf(0), file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        await StartAsync(0, store);
        BrokerPorts broker = First.Host.Services.GetRequiredService<BrokerPorts>();
        TopicPartition orders = new(broker.Image.Topics.Single(static topic => topic.Name == "orders").Id, new PartitionIndex(0));
        Assert.True((await broker.Api.Partitions.DeleteMessagesAsync(orders, new Offset(1), default)).IsOk);
        await First.SendAsync("DELETE", "/v1/topics/deleted");
        await First.CreateTopicAsync("added");
        await First.PublishAsync("added", """{"value":"new"}""");
        await BackUpAsync();
        await StopAsync(0);
        Directory.Delete(DataOf(0), recursive: true);
        Directory.Move(stale, DataOf(0));

        Recover("new");
        for (int starts = 0; starts < 2; starts++)
        {
            await StartAsync(0, store);
            broker = First.Host.Services.GetRequiredService<BrokerPorts>();
            Assert.Equal("new", broker.Image.ClusterId);
            Assert.Equal(["added", "orders"], broker.Image.Topics.Select(static topic => topic.Name).Order(StringComparer.Ordinal));
            Assert.Equal(new Offset(1), (await broker.Api.Partitions.OffsetsAsync(orders, default)).Value.LogStart);
            Assert.Equal("new", (await First.ReadAsync("added")).GetProperty("messages")[0].GetProperty("value").GetString());
            await StopAsync(0);
        }

        async Task BackUpAsync()
        {
            JsonElement job = await PostAsync("/v1/backups");
            while (!job.GetProperty("finished").GetBoolean())
            {
                job = await PostAsync("/v1/backups", $$"""{"jobId":"{{job.GetProperty("jobId")}}"}""");
            }
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_interrupted_recovery_is_repeated_and_ends_transactions_whose_marker_was_lost()
    {
        await StartAsync(0);
        await First.CreateTopicAsync("orders");
        JsonElement begun = await PostAsync("/v1/transactions/begin", """{"transactionalId":"t"}""");
        string identity =
            $""" "transactionalId":"t","producerId":{begun.GetProperty("producerId")},"epoch":{begun.GetProperty("epoch")} """;
        await PostAsync("/v1/transactions/publish", $$"""{ {{identity}},"topic":"orders","value":"committed" }""");
        string partition = Directory.GetDirectories(Path.Combine(DataOf(0), "partitions")).Single();
        string lagging = Directory.CreateDirectory(Path.Combine(folder.Path, "lagging")).FullName;
        Array.ForEach(Directory.GetFiles(partition), file => File.Copy(file, Path.Combine(lagging, Path.GetFileName(file))));
        await PostAsync("/v1/transactions/commit", $"{{{identity}}}");
        await Eventually.TrueAsync(
            () => First.Host.Services.GetRequiredService<BrokerPorts>().Image.Transactions.OpenCount == 0,
            "the commit is complete"
        );
        await StopAsync(0);
        Directory.Delete(partition, recursive: true);
        Directory.Move(lagging, partition);

        string hardState = Path.Combine(DataOf(0), "metadata", "raft-state");
        byte[] beforeLastStep = await File.ReadAllBytesAsync(hardState);
        Recover("interrupted");
        await File.WriteAllBytesAsync(hardState, beforeLastStep);
        Recover(ClusterRecovery.RandomId);
        await StartAsync(0);

        await First.PublishAsync("orders", """{"value":"next"}""");
        await Eventually.TrueAsync(async () => await ValuesAsync() == "committed next", "the transaction no longer blocks readers");
    }

    [Theory]
    [InlineData("node.identity", true)]
    [InlineData("node.identity", false)]
    [InlineData("formation.state", true)]
    [InlineData("formation.state", false)]
    [Trait("Speed", "Slow")]
    public async Task A_lost_startup_file_is_restored_from_its_copy(string name, bool isDeleted)
    {
        await StartAsync(0);
        await First.CreateTopicAsync("orders");
        await First.PublishAsync("orders", """{"value":"kept"}""");
        string file = Path.Combine(DataOf(0), name);
        await Eventually.TrueAsync(() => File.Exists(file + ".copy"), "the copy exists");
        await StopAsync(0);
        byte[] intact = await File.ReadAllBytesAsync(file);
        File.Delete(file);
        if (!isDeleted)
        {
            await File.WriteAllBytesAsync(file, new byte[intact.Length]);
        }

        await StartAsync(0);

        Assert.Equal("kept", await ValuesAsync());
        await Eventually.TrueAsync(() => File.Exists(file) && File.ReadAllBytes(file).SequenceEqual(intact), "the file is restored");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Every_node_reports_a_voter_that_has_lost_its_vote()
    {
        await StartClusterAsync("dotnext");
        await StopAsync(2);
        File.Delete(Path.Combine(DataOf(2), "metadata", "raft-state"));

        await StartAsync(2, $"peers=n0={First.Host.Addresses.Peer}");

        await Eventually.TrueAsync(
            async () => $"{await GetAsync("/v1/admin/health")}".Contains("node n2 cannot vote", StringComparison.Ordinal),
            "health names the node"
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Only_a_node_with_current_metadata_reports_that_a_resource_does_not_exist()
    {
        await StartClusterAsync("builtin");
        for (int i = 0; i < 20; i++)
        {
            await First.CreateTopicAsync($"t{i}");
            Assert.NotEqual(HttpStatusCode.NotFound, (await nodes[1]!.SendAsync("GET", $"/v1/topics/t{i}")).Status);
        }

        Assert.Equal("UNKNOWN_TOPIC", await GrpcErrorAsync("GetTopic"));
        (await First.SendAsync("GET", "/v1/topics/x")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TOPIC");
        await StopAsync(2);
        await StopAsync(1);
        await Eventually.TrueAsync(
            async () => !(await GetAsync("/v1/admin/health")).GetProperty("hasController").GetBoolean(),
            "no quorum"
        );

        string[] paths = ["/v1/topics/x", "/v1/topics/t0/partitions/7/messages", "/v1/admin/partitions?topic=x"];
        string[] codes = await Task.WhenAll([
            .. paths.Select(async path => (await First.SendAsync("GET", path)).Code),
            GrpcErrorAsync("GetTopic"),
            GrpcErrorAsync("GetMetadata"),
        ]);
        Assert.All(codes, static code => Assert.Equal("METADATA_UNAVAILABLE", code));
        Assert.Equal(HttpStatusCode.OK, (await First.SendAsync("GET", "/v1/topics/t0")).Status);
    }

    /// <summary>Calls a method whose first field is the topic name x, without the retries of a client.</summary>
    private async Task<string> GrpcErrorAsync(string method)
    {
        using HttpClient grpc = new()
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using ByteArrayContent body = new([0, 0, 0, 0, 3, 0x0A, 1, (byte)'x']);
        body.Headers.ContentType = new("application/grpc");
        using HttpResponseMessage response = await grpc.PostAsync(
            new Uri($"http://{First.Host.Addresses.Grpc}/goqueue.v1.GoQueue/{method}"),
            body
        );
        return response.Headers.Concat(response.TrailingHeaders).Single(static header => header.Key == "goqueue-error").Value.Single();
    }

    private string DataOf(int node) => Path.Combine(folder.Path, $"n{node}");

    private void Recover(string clusterId) => ClusterRecovery.Run(DataOf(0), clusterId, isDryRun: false);

    private string[] Files() =>
        [
            .. Directory
                .GetFiles(DataOf(0), "*", SearchOption.AllDirectories)
                .Where(static file => Path.GetFileName(file) != "node.lock")
                .Select(static file => $"{file} {File.GetLastWriteTimeUtc(file):O}"),
        ];

    private async Task StartAsync(int node, params string[] settings) =>
        nodes[node] = await TestNode.StartAsync([$"node-id=n{node}", .. settings], folder: DataOf(node));

    private async Task StopAsync(int node)
    {
        if (Interlocked.Exchange(ref nodes[node], null) is { } running)
        {
            await running.DisposeAsync();
        }
    }

    private async Task StartClusterAsync(string engine)
    {
        await StartAsync(0, $"metadata.engine={engine}");
        await StartAsync(1, $"peers=n0={First.Host.Addresses.Peer}");
        await StartAsync(2, $"peers=n0={First.Host.Addresses.Peer}");
        await RolesAsync("voter voter voter");
    }

    /// <summary>Waits until every node reports these roles, with all members caught up.</summary>
    private async Task RolesAsync(string expected)
    {
        foreach (TestNode node in nodes.OfType<TestNode>())
        {
            await Eventually.TrueAsync(async () => RolesOf((await node.SendAsync("GET", "/v1/admin/quorum")).Json) == expected, expected);
        }

        static string RolesOf(JsonElement quorum) =>
            string.Join(
                ' ',
                quorum
                    .GetProperty("members")
                    .EnumerateArray()
                    .Where(static member => member.GetProperty("caughtUp").GetBoolean())
                    .Select(static member => member.GetProperty("role"))
            );
    }

    private async Task<string> ValuesAsync() =>
        string.Join(
            ' ',
            (await First.ReadAsync("orders"))
                .GetProperty("messages")
                .EnumerateArray()
                .Select(static message => message.GetProperty("value"))
        );

    private async Task<JsonElement> GetAsync(string path) => (await First.SendAsync("GET", path)).Json;

    private async Task<JsonElement> PostAsync(string path, string body = "{}")
    {
        RestAnswer response = await First.SendAsync("POST", path, body);
        Assert.True(response.Status < HttpStatusCode.BadRequest, $"{path}: {response.Json}");
        return response.Json;
    }
}
