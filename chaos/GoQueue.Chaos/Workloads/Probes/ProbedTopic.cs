using GoQueue.Chaos.Workloads.Sqs;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Workloads.Probes;

/// <summary>A partition that the probes use.</summary>
internal sealed record ProbedPartition(string Topic, int Index, IReadOnlyList<string> Replicas, int MinInSync)
{
    public override string ToString() => $"{Topic}-{Index}";
}

/// <summary>A topic of the probes. Every node leads one of its partitions, so every fault of a node hits a leader.</summary>
internal sealed record ProbedTopic(string Name, IReadOnlyList<ProbedPartition> Partitions)
{
    /// <summary>Messages per partition before the fault, so that an empty receive is a failure.</summary>
    private const int Backlog = 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Creates or restores two topics: one with the run's replication, and one with a single replica, which loses a partition with a node.
    /// </summary>
    public static async Task<IReadOnlyList<ProbedTopic>> PrepareAsync(
        Cluster cluster,
        WorkloadPlan plan,
        CancellationToken cancellationToken
    )
    {
        WorkloadPlan replicated = plan with { Topic = $"probe-{plan.Topic}", Chosen = ["queue"], Partitions = cluster.Nodes.Count };
        WorkloadPlan single = replicated with { Topic = $"probe-single-{plan.Topic}", Replicas = 1, MinInSync = 1 };
        return await Task.WhenAll(
            PrepareOneAsync(cluster, replicated, cancellationToken),
            PrepareOneAsync(cluster, single, cancellationToken)
        );
    }

    private static async Task<ProbedTopic> PrepareOneAsync(Cluster cluster, WorkloadPlan plan, CancellationToken cancellationToken)
    {
        if (await cluster.TryTopicAsync(cluster.Serving(), plan.Topic, cancellationToken) is null)
        {
            await cluster.CreateTopicAsync(plan.Topic, plan.Partitions, plan.Replicas, plan.MinInSync, cancellationToken);
            await SqsClients.CreateQueueAsync(cluster, plan, cancellationToken);
        }

        string[] ring = [.. cluster.Nodes.Concat(cluster.Nodes).Select(static node => node.Id)];
        ProbedPartition[] partitions =
        [
            .. Enumerable
                .Range(0, plan.Partitions)
                .Select(index => new ProbedPartition(plan.Topic, index, ring[index..(index + plan.Replicas)], plan.MinInSync)),
        ];
        await Task.WhenAll(
            partitions.Select(partition =>
                Wait.UntilAsync(
                    $"{partition} is in sync on {string.Join(',', partition.Replicas)} and accepts messages",
                    Timeout,
                    () => ArrangeAsync(cluster, partition, cancellationToken),
                    cancellationToken
                )
            )
        );
        return new ProbedTopic(plan.Topic, partitions);
    }

    /// <summary>Takes the next step towards the wanted replicas and leader. Returns true once the backlog is published.</summary>
    private static async Task<bool> ArrangeAsync(Cluster cluster, ProbedPartition wanted, CancellationToken cancellationToken)
    {
        (string topic, int partition, IReadOnlyList<string> to, _) = wanted;
        PartitionView now = (await cluster.TopicAsync(topic, cancellationToken)).Partitions[partition];
        if (!now.Replicas.SequenceEqual(to))
        {
            await PostAsync(
                "/v1/admin/reassignments",
                new
                {
                    moves = new[]
                    {
                        new
                        {
                            topic,
                            partition,
                            to,
                        },
                    },
                }
            );
            return false;
        }

        if (now.Leader != to[0])
        {
            await PostAsync(
                "/v1/admin/transfer-leader",
                new
                {
                    topic,
                    partition,
                    to = to[0],
                }
            );
            return false;
        }

        object messages = Enumerable.Repeat(new { value = "backlog", partition }, Backlog);
        return now.IsFullyInSync && (await PostAsync($"/v1/topics/{topic}/batch", new { messages })).Status == 200;

        Task<NodeRestResponse> PostAsync(string path, object body) =>
            cluster.Rest.PostAsync(cluster.Serving(), path, body, cancellationToken);
    }
}
