using System.Net;
using GoQueue.Harness.Clusters;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Server.Hosting;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Processes;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Formation;

/// <summary>An operator starts a node that is not who its configuration says.</summary>
[Trait("Speed", "Slow")]
public sealed class IdentityTests : IAsyncLifetime
{
    private readonly int[] ports = LoopbackPorts.Take(5);
    private readonly TempFolder folder = new();
    private readonly List<TestNode> running = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(running.Select(static node => node.DisposeAsync().AsTask()));
        folder.Dispose();
    }

    [Theory]
    [InlineData("log-level=info")]
    [InlineData("cluster-id=orders")]
    public async Task A_founder_with_an_empty_disk_stops_and_keeps_what_it_has_acknowledged(string setting)
    {
        TestNode founder = await StartAsync(0, "first", setting);
        TestNode[] others = [await StartAsync(1, "n1", setting, Peers(3)), await StartAsync(2, "n2", setting, Peers(3))];
        await AwaitHealthAsync(others[0], "node n0 would form a second cluster");
        await Eventually.TrueAsync(
            async () => $"{(await founder.SendAsync("GET", "/v1/admin/quorum")).Json}".Split("\"voter\"").Length == 4,
            "all nodes vote"
        );
        await founder.CreateTopicAsync("real");
        await StopAsync(founder);

        // The other nodes are not yet calling this port.
        TestNode unnoticed = await StartAsync(0, "empty", setting, $"peer-port={ports[3]}");
        await unnoticed.CreateTopicAsync("acknowledged");
        await StopAsync(unnoticed);
        for (int start = 0; start < 2; start++)
        {
            using ServerProcessHandle process = Launch("empty", ports[0], "--node-id", "n0", "--set", setting);
            (int exitCode, string output) = await process.EndAsync();
            Assert.Equal(ExitCodes.DataDirectoryRefused, exitCode);
            Assert.Contains("has formed a cluster of its own", process.Errors, StringComparison.Ordinal);
            Assert.True(start == 0 || output.Length == 0, "a marked node does not become ready");
        }

        File.Delete(Path.Combine(DataOf("empty"), WrongClusterGuard.MarkerName));
        TestNode kept = await StartAsync(0, "empty", setting, $"peer-port={ports[3]}");
        Assert.Equal(["acknowledged"], ImageOf(kept).Topics.Select(static topic => topic.Name));
        TestNode rejoined = await StartAsync(0, "new", setting, Peers(3));
        await Eventually.TrueAsync(() => ImageOf(rejoined).Topics.Any(static topic => topic.Name == "real"), "n0 has the real topics");
    }

    [Fact]
    public async Task A_node_that_has_once_started_alone_does_not_stop_the_node_that_it_should_join()
    {
        TestNode single = await StartAsync(0, "n0", "cluster-id=orders");
        await StopAsync(await StartAsync(1, "n1", "cluster-id=orders"));

        await StartAsync(1, "n1", Peers(2));

        await AwaitHealthAsync(single, "calls this cluster, but belongs to another one");
        Assert.False(File.Exists(Path.Combine(DataOf("n0"), WrongClusterGuard.MarkerName)));
        Assert.Equal(["n0"], ImageOf(single).Brokers.Select(static broker => broker.Node.Value));
    }

    [Theory]
    [InlineData("builtin")]
    [InlineData("dotnext")]
    public async Task A_removed_node_says_so_and_changes_no_leader(string engine)
    {
        string[] settings = [Peers(5), $"metadata.engine={engine}", "metadata.restart-wait=1s"];
        TestNode[] nodes = await FormAsync(5, settings);
        foreach (int i in (int[])[4, 3])
        {
            await nodes[0].SendAsync("POST", $"/v1/admin/brokers/n{i}/drain", "{}");
            await StopAsync(nodes[i]);
            await Eventually.TrueAsync(
                async () => (await nodes[0].SendAsync("DELETE", $"/v1/admin/brokers/n{i}")).Status == HttpStatusCode.NoContent,
                "the node is removed"
            );
        }

        await nodes[0].CreateTopicAsync("orders", 3);
        int[] epochs = LeaderEpochs();

        TestNode removed = await StartAsync(4, "n4", settings);
        removed.ExpectsFailures = true;

        await AwaitUnreadyAsync(removed, "node n4 was removed from the cluster");
        Assert.Equal(
            HttpStatusCode.ServiceUnavailable,
            (await removed.SendAsync("POST", "/v1/topics/orders/publish", """{"value":1}""")).Status
        );
        Assert.Equal(epochs, LeaderEpochs());
        Assert.Equal(3, ImageOf(nodes[0]).Brokers.Count);

        int[] LeaderEpochs() => [.. ImageOf(nodes[0]).Topics.Single().Partitions.Select(static one => one.LeaderEpoch.Value)];
    }

    [Theory]
    [InlineData("copy")]
    [InlineData("empty")]
    public async Task A_second_node_with_the_same_id_is_named_and_does_not_replace_the_original(string disk)
    {
        TestNode[] nodes = await FormAsync(3, Peers(3));
        await StopAsync(nodes[2]);
        foreach (string file in Directory.GetFiles(DataOf("n2"), "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(DataOf("copy"), Path.GetRelativePath(DataOf("n2"), file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        TestNode original = await StartAsync(2, "n2", Peers(3));
        await AwaitReadyAsync(original);
        BrokerImage registered = ImageOf(nodes[0]).Brokers[2];

        string peers = $"n0=127.0.0.1:{ports[0]},n1=127.0.0.1:{ports[1]},n2=127.0.0.1:{ports[3]}";
        using ServerProcessHandle second = Launch(disk, ports[3], "--node-id", "n2", "--peers", peers);
        await AwaitHealthAsync(original, $"a second node with the id n2 at 127.0.0.1:{ports[3]}");
        await Eventually.TrueAsync(
            () => second.Errors.Contains("another process is running as node n2", StringComparison.Ordinal),
            "it gives up"
        );
        Assert.Equal(registered, ImageOf(nodes[0]).Brokers[2]);

        await StopAsync(original);
        await Task.Delay(TimeSpan.FromSeconds(5)); // longer than an incarnation counts as alive
        Assert.Equal(registered.Epoch, ImageOf(nodes[0]).Brokers[2].Epoch);
        await AwaitReadyAsync(await StartAsync(2, "n2", Peers(3)));
    }

    [Theory]
    [InlineData("builtin")]
    [InlineData("dotnext")]
    public async Task A_returning_disk_brings_its_single_replica_partitions_back(string engine)
    {
        string[] settings = [Peers(3), $"metadata.engine={engine}"];
        TestNode[] nodes = await FormAsync(3, settings);
        await nodes[0].SendAsync("POST", "/v1/topics", """{"name":"single","partitions":3,"replicationFactor":1}""");
        int index = ImageOf(nodes[0]).Topics.Single().Partitions.Single(static one => one.Replicas[0].Value == "n2").Index.Value;
        string message = $$"""{"partition":{{index}},"value":"on the volume"}""";
        Assert.Equal(HttpStatusCode.OK, (await nodes[0].SendAsync("POST", "/v1/topics/single/publish", message)).Status);
        await StopAsync(nodes[2]);
        foreach (string disk in (string[])["empty", "empty-again"])
        {
            Guid before = ImageOf(nodes[0]).Brokers[2].Incarnation;
            TestNode withoutVolume = await StartAsync(2, disk, settings);
            await Eventually.TrueAsync(() => ImageOf(nodes[0]).Brokers[2].Incarnation != before, "the empty disk has joined");
            await AwaitHealthAsync(nodes[0], "start node n2 with its earlier data directory");
            await StopAsync(withoutVolume);
        }

        TestNode returned = await StartAsync(2, "n2", settings);
        returned.ExpectsFailures = true; // until it has replaced the empty disk, it reports that it is no member
        await AwaitReadyAsync(returned);

        await Eventually.TrueAsync(
            async () =>
                $"{(await nodes[0].SendAsync("GET", $"/v1/topics/single/partitions/{index}/messages?offset=0")).Json}".Contains(
                    "on the volume",
                    StringComparison.Ordinal
                ),
            "the message can be read"
        );
        await Eventually.TrueAsync(
            async () => $"{(await nodes[0].SendAsync("GET", "/v1/admin/quorum")).Json}".Split("\"voter\"").Length == 4,
            "all nodes vote"
        );
    }

    [Fact]
    public async Task Health_names_an_advertised_address_that_does_not_respond()
    {
        TestNode[] nodes = await FormAsync(3, Peers(3));
        await StopAsync(nodes[2]);

        await StartAsync(2, "n2", $"{Peers(2)},n2=127.0.0.1:{ports[4]}");

        await AwaitHealthAsync(nodes[0], $"node n2 does not respond at its advertised address 127.0.0.1:{ports[4]}");
    }

    private static MetadataImage ImageOf(TestNode node) => node.Host.Services.GetRequiredService<BrokerPorts>().Image;

    private static Task AwaitHealthAsync(TestNode node, string text) =>
        Eventually.TrueAsync(
            async () => (await node.SendAsync("GET", "/v1/admin/health")).Json.ToString().Contains(text, StringComparison.Ordinal),
            $"health says '{text}'"
        );

    private static Task AwaitReadyAsync(TestNode node) =>
        Eventually.TrueAsync(async () => (await node.SendAsync("GET", "/ready")).Status == HttpStatusCode.OK, "the node is ready");

    private static Task AwaitUnreadyAsync(TestNode node, string reason) =>
        Eventually.TrueAsync(
            async () => (await node.SendAsync("GET", "/ready")).Json.ToString().Contains(reason, StringComparison.Ordinal),
            $"/ready says '{reason}'"
        );

    private string DataOf(string disk) => Path.Combine(folder.Path, disk);

    private string Peers(int count) => $"peers={string.Join(',', ports.Take(count).Select(static (port, i) => $"n{i}=127.0.0.1:{port}"))}";

    private async Task<TestNode[]> FormAsync(int count, params string[] settings)
    {
        TestNode[] nodes = await Task.WhenAll(Enumerable.Range(0, count).Select(i => StartAsync(i, $"n{i}", settings)));
        await Task.WhenAll(nodes.Select(AwaitReadyAsync));
        return nodes;
    }

    private async Task<TestNode> StartAsync(int number, string disk, params string[] settings)
    {
        bool hasPort = settings.Any(static one => one.StartsWith("peer-port=", StringComparison.Ordinal));
        TestNode node = await TestNode.StartAsync(
            [$"node-id=n{number}", .. hasPort ? [] : (string[])[$"peer-port={ports[number]}"], .. settings],
            folder: DataOf(disk)
        );
        lock (running)
        {
            running.Add(node);
        }

        return node;
    }

    private ServerProcessHandle Launch(string disk, int peerPort, params string[] more) =>
        ServerProcessHandle.Start([.. ServerProcessHandle.OnFreePorts(DataOf(disk))[..^1], $"{peerPort}", .. more]);

    private async Task StopAsync(TestNode node)
    {
        running.Remove(node);
        await node.DisposeAsync();
    }
}
