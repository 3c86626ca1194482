using System.Text.Json;
using GoQueue.Harness.Clusters;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Isolation;

/// <summary>Five nodes in this process. The last one can be stopped, which takes its single-replica partitions offline.</summary>
internal sealed class DegradedCluster(List<SecureNode> nodes, string key, TempFolder secrets) : IAsyncDisposable
{
    public IReadOnlyList<SecureNode> Nodes => nodes;

    /// <summary>Of an admin.</summary>
    public string Key => key;

    public MetadataImage Image => ImageOf(nodes[0]);

    public static async Task<DegradedCluster> StartAsync(params string[] settings)
    {
        TempFolder folder = new();
        string secret = Path.Combine(folder.Path, "peer.secret");
        await File.WriteAllTextAsync(secret, new string('p', 32));
        int[] ports = LoopbackPorts.Take(5);
        string[] shared =
        [
            $"peers={string.Join(',', ports.Select(static (port, i) => $"n{i + 1}=127.0.0.1:{port}"))}",
            $"peer-auth.secret-file={secret}",
            "kafka-port=0",
            "sqs-port=0",
            "groups.initial-rebalance-delay=0s",
            "forwarding.leader-wait=2s",
            .. settings,
        ];
        SecureNode[] nodes = await Task.WhenAll(
            ports.Select((port, i) => SecureNode.StartAsync([$"node-id=n{i + 1}", $"peer-port={port}", .. shared]))
        );
        await Eventually.TrueAsync(
            () => nodes.All(static node => ImageOf(node).Brokers.Count(static broker => broker.MayLead) == 5),
            "all nodes have registered"
        );
        return new([.. nodes], await nodes[0].CreateKeyAsync("admin", "admin"), folder);
    }

    /// <summary>Creates a topic with one replica of each partition, on the nodes with these numbers.</summary>
    public Task CreateTopicAsync(string name, params int[] leaders) =>
        CreateTopicAsync(name, [.. leaders.Select(static node => new[] { node })]);

    public async Task CreateTopicAsync(string name, int[][] replicas)
    {
        CreateTopicsRequest.Topic topic = new()
        {
            Name = name,
            Partitions = -1,
            Replicas = -1,
            Placements = [.. replicas.Select(static (nodes, i) => new CreateTopicsRequest.Placement { Partition = i, Nodes = nodes })],
        };
        using KafkaWire client = await ConnectKafkaAsync();
        CreateTopicsResponse response = await client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(
            ApiKey.CreateTopics,
            7,
            new() { Topics = [topic] }
        );
        Assert.Equal(KafkaError.None, response.Topics[0].Error);
    }

    public Task<KafkaWire> ConnectKafkaAsync() => KafkaCall.ConnectAsync(nodes[0], key);

    /// <summary>Sends a REST request that must succeed.</summary>
    public Task<JsonElement> RunAsync(string method, string path, string? body = null) =>
        new RestRequest(method, path, body).RunAsync(nodes[0], key);

    /// <summary>Accepts more than the option's maximum.</summary>
    public void SetLeaderWait(TimeSpan wait) =>
        nodes.ForEach(node => node.Node.Host.Services.GetRequiredService<ServerOptions>().Broker.Forwarding.LeaderWait = wait);

    public async Task StopLastNodeAsync()
    {
        SecureNode last = nodes[^1];
        nodes.Remove(last);
        await last.DisposeAsync();
        await Eventually.TrueAsync(() => nodes.TrueForAll(static node => HasLeft(ImageOf(node))), "the last node has left every ISR");
    }

    /// <summary>Returns when every node has stopped waiting for a leader of the partition.</summary>
    public async Task AwaitOutageAsync(string topic, int partition)
    {
        RestRequest request = new("GET", $"/v1/topics/{topic}/partitions/{partition}/offsets");
        Assert.All(await Task.WhenAll(nodes.Select(node => request.SendAsync(node, key))), static reply =>
            Assert.Equal("NOT_LEADER", reply.Error)
        );
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));
        secrets.Dispose();
    }

    private static bool HasLeft(MetadataImage image) =>
        image.Brokers[^1] is { IsFenced: true, Node: var node }
        && image
            .Topics.SelectMany(static topic => topic.Partitions)
            .All(partition => partition.IsOffline || !partition.InSync.Contains(node));

    private static MetadataImage ImageOf(SecureNode node) => node.Node.Host.Services.GetRequiredService<BrokerPorts>().Image;
}
