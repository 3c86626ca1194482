using System.Diagnostics;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads.Probes;

/// <summary>Probes REST through each node, and gRPC with the client library.</summary>
internal sealed class NativeProbes(Prober prober, GoQueueClient client) : IAsyncDisposable
{
    private readonly GoQueueProducer producer = client.CreateProducer(
        new ProducerOptions
        {
            DeliveryTimeout = Prober.Timeout,
            MaxBlock = Prober.Timeout,
            CloseTimeout = Prober.Timeout,
        }
    );

    private readonly SemaphoreSlim changing = new(1);
    private int changes;

    public static NativeProbes Start(Prober prober)
    {
        GoQueueClientOptions options = new()
        {
            Address = string.Join(',', prober.Nodes.Select(static node => node.Ports.GrpcEndpoint)),
            ClientId = "chaos-lasting",
            RequestTimeout = Prober.Timeout / 2,
            ConnectTimeout = Prober.Timeout / 2,
        };
        NativeProbes probes = new(prober, ClusterClients.Connect(options));
        foreach (ProbedPartition partition in prober.Servable)
        {
            prober.Repeat(Prober.On(partition, "gRPC publish to"), null, () => probes.SendAsync(partition));
        }

        foreach (Node node in prober.Nodes)
        {
            probes.StartPartitions(node);
            probes.StartTopics(node);
        }

        return probes;
    }

    public async ValueTask DisposeAsync()
    {
        await producer.DisposeAsync();
        await client.DisposeAsync();
        changing.Dispose();
    }

    private void StartPartitions(Node node)
    {
        foreach (ProbedPartition partition in prober.Servable)
        {
            prober.Repeat(Prober.On(partition, "publish to and read from"), node, () => PublishAndReadAsync(node, partition));
        }
    }

    private void StartTopics(Node node)
    {
        foreach (string topic in prober.Topics.Select(static topic => topic.Name))
        {
            prober.Repeat(Prober.Of(AttemptKind.Partial, $"keyless publish to {topic}"), node, () =>
                prober.CallAsync(node, HttpMethod.Post, $"/v1/topics/{topic}/publish", new { value = "probe" })
            );
            prober.Repeat(Prober.Of(AttemptKind.Partial, $"poll and ack of {topic}"), node, () => WorkAsync(node, topic));
        }

        foreach (string path in (string[])["/v1/topics", "/v1/groups", "/v1/reliability/stats"])
        {
            prober.Repeat(Prober.Of(AttemptKind.Partial, $"GET {path}"), node, () => prober.CallAsync(node, HttpMethod.Get, path));
        }

        prober.Repeat(Prober.Of(AttemptKind.Partial, "partition statistics"), node, () => CountAsync(node));
        prober.Repeat(() => ChangeTopicAsync(node));
    }

    /// <summary>The nodes take turns, because concurrent changes of one topic wait for each other without any fault.</summary>
    private async Task ChangeTopicAsync(Node node)
    {
        await changing.WaitAsync();
        try
        {
            long began = Stopwatch.GetTimestamp();
            object body = new { maxAttempts = 100 + (changes++ % 100) };
            ProbeResult result = await prober.CallAsync(node, HttpMethod.Patch, $"/v1/topics/{prober.Topics[0].Name}", body);
            prober.Record(Prober.Of(AttemptKind.Operation, "change of a topic setting"), node, began, result);
        }
        finally
        {
            changing.Release();
        }
    }

    private async Task<ProbeResult> SendAsync(ProbedPartition partition)
    {
        try
        {
            await producer.SendAsync(partition.Topic, new ProducerMessage(null, "probe"u8.ToArray()) { Partition = partition.Index });
            return default;
        }
        catch (GoQueueException failure)
        {
            return new ProbeResult($"{failure.Code}: {failure.Message}");
        }
    }

    private async Task<ProbeResult> PublishAndReadAsync(Node node, ProbedPartition partition)
    {
        long offset = 0;
        string topic = $"/v1/topics/{partition.Topic}";
        ProbeResult published = await prober.CallAsync(
            node,
            HttpMethod.Post,
            $"{topic}/publish",
            new { value = "probe", partition = partition.Index },
            response =>
            {
                offset = response.Body.GetProperty("offset").GetInt64();
                return default;
            }
        );
        string page = $"{topic}/partitions/{partition.Index}/messages?offset={offset}&limit=1&waitMs=3000";
        return published.Error is null ? await prober.CallAsync(node, HttpMethod.Get, page, read: RequireMessage) : published;
    }

    private async Task<ProbeResult> WorkAsync(Node node, string topic)
    {
        string[] receipts = [];
        ProbeResult polled = await prober.CallAsync(
            node,
            HttpMethod.Post,
            $"/v1/groups/{topic}-workers/poll",
            new
            {
                topic,
                max = 1,
                waitMs = 3000,
                start = "earliest",
            },
            response =>
            {
                receipts = [.. MessagesOf(response).Select(static message => message.GetProperty("receipt").GetString()!)];
                return RequireMessage(response);
            }
        );
        return polled.Error is null
            ? await prober.CallAsync(node, HttpMethod.Post, $"/v1/groups/{topic}-workers/ack", new { receipts })
            : polled;
    }

    /// <summary>The statistics of the topic with one replica must count some partitions, and name every partition that they lack.</summary>
    private Task<ProbeResult> CountAsync(Node node)
    {
        ProbedTopic topic = prober.Topics[^1];
        return prober.CallAsync(node, HttpMethod.Get, $"/v1/topics/{topic.Name}/stats", read: stats =>
        {
            int counted = stats.Body.GetProperty("partitions").GetArrayLength();
            int named = stats.Body.GetProperty("unavailablePartitions").GetArrayLength();
            return new ProbeResult(
                counted > 0 && counted + named == topic.Partitions.Count ? null : $"{counted} partitions counted, {named} named"
            );
        });
    }

    private static ProbeResult RequireMessage(NodeRestResponse response) => new(MessagesOf(response).Any() ? null : "no message");

    private static JsonElement.ArrayEnumerator MessagesOf(NodeRestResponse response) =>
        response.Body.GetProperty("messages").EnumerateArray();
}
