using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Metadata.Topics;
using GoQueue.ObjectStores;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tiering;

/// <summary>The handlers of the tiering calls, which combine the results of the nodes.</summary>
internal sealed class TieringService(BrokerPorts broker, TieringNodes nodes)
{
    /// <summary>Keeps a whole check within a client's default timeout of 30 seconds.</summary>
    private static readonly TimeSpan MarkerTimeout = TimeSpan.FromSeconds(8);

    public async ValueTask<Result<V1.TieringGetStatusResponse>> GetStatusAsync(CancellationToken cancellationToken)
    {
        TopicImage[] topics = [.. broker.Image.Topics.Where(static topic => topic.Settings.Tiered)];
        ILookup<string, V1.TieredPartition> partitions = (await CollectAsync(topics, cancellationToken)).ToLookup(static one => one.Topic);
        V1.TieringGetStatusResponse response = new()
        {
            Topics = { topics.Select(topic => TieringMapping.Sum(topic, partitions[topic.Name])) },
        };
        if (broker.Api.Tiering.Store is { } store)
        {
            response.Url = store.Url;
        }

        return response;
    }

    public async ValueTask<Result<V1.TieringListPartitionsResponse>> ListPartitionsAsync(
        V1.TieringListPartitionsRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!broker.Describe(request.Topic).TryGet(out TopicImage? topic, out Error error))
        {
            return error;
        }

        V1.TieringListPartitionsResponse response = new();
        if (topic.Settings.Tiered)
        {
            response.Partitions.Add((await CollectAsync([topic], cancellationToken)).OrderBy(static one => one.Partition));
            response.UnavailablePartitions.Add(
                Enumerable.Range(0, topic.Partitions.Count).Except(response.Partitions.Select(static one => one.Partition))
            );
        }

        return response;
    }

    /// <summary>Writes a marker object, which every node must find after its own probe.</summary>
    public async ValueTask<Result<V1.TieringCheckResponse>> CheckAsync()
    {
        string marker = StoreProbe.NewKey();
        string? problem = await ChangeMarkerAsync((store, deadline) => store.PutAsync(marker, [new byte[1]], deadline));
        IEnumerable<NodeId> all = broker.Image.Brokers.Select(static one => one.Node).Union([broker.Self]);
        V1.TieringCheckStep[][] steps = await Task.WhenAll(all.Select(node => ProbeAsync(node, problem is null ? marker : string.Empty)));
        problem ??= await ChangeMarkerAsync((store, deadline) => store.DeleteAsync(marker, deadline));

        V1.TieringCheckResponse response = new() { Steps = { steps.SelectMany(static some => some) } };
        response.Healthy = !response.Steps.Any(static step => step.HasProblem);
        if (response.Healthy && problem is not null)
        {
            response.Healthy = false;
            response.Steps.Add(TieringNodes.FailedStep(broker.Self, "shared", problem));
        }

        return response;
    }

    public async ValueTask<Result<V1.TieringVerifyResponse>> VerifyAsync(
        V1.TieringVerifyRequest request,
        CancellationToken cancellationToken
    ) =>
        !broker.Describe(request.Topic).TryGet(out TopicImage? topic, out Error error) ? error
        : (uint)request.Partition >= (uint)topic.Partitions.Count
            ? new Error(ErrorCode.UnknownPartition, $"topic {topic.Name} has no partition {request.Partition}")
        : request.Offset < 0 ? new Error(ErrorCode.InvalidArgument, "the offset cannot be negative")
        : !topic.Settings.Tiered ? new Error(ErrorCode.PreconditionFailed, $"topic {topic.Name} is not tiered")
        : topic.Partitions[request.Partition].Leader is not { } leader
            ? new Error(ErrorCode.NotLeader, $"partition {request.Partition} of topic {topic.Name} has no leader")
        : await nodes.VerifyAsync(leader, request, cancellationToken);

    private async Task<V1.TieringCheckStep[]> ProbeAsync(NodeId node, string marker) =>
        (await nodes.ProbeAsync(node, marker, CancellationToken.None)).TryGet(out V1.TieringCheckResponse? response, out Error error)
            ? [.. response.Steps]
            : [TieringNodes.FailedStep(node, "connect", $"the node is down or runs an older version: {error.Detail}")];

    private async Task<string?> ChangeMarkerAsync(Func<IObjectStore, CancellationToken, ValueTask<Error?>> change)
    {
        using CancellationTokenSource deadline = new(MarkerTimeout);
        return broker.Api.Tiering.Store is { } store
            ? await new StoreProbe(store).AttemptAsync(async token => (await change(store, token))?.Detail, deadline.Token)
            : "no object store is configured";
    }

    /// <summary>Queries the leaders of the topics. Ignores the reports of former leaders.</summary>
    private async Task<IEnumerable<V1.TieredPartition>> CollectAsync(TopicImage[] topics, CancellationToken cancellationToken)
    {
        HashSet<(string Topic, int Partition, NodeId? Leader)> expected =
        [
            .. topics.SelectMany(static topic => topic.Partitions.Select(one => (topic.Name, one.Index.Value, one.Leader))),
        ];
        string filter = topics is [var only] ? only.Name : string.Empty;
        Result<V1.TieringListPartitionsResponse>[] reports = await Task.WhenAll(
            expected
                .Select(static one => one.Leader)
                .Distinct()
                .OfType<NodeId>()
                .Select(node => nodes.ListAsync(node, filter, cancellationToken))
        );
        return reports
            .Where(static report => report.IsOk)
            .SelectMany(static report => report.Value.Partitions)
            .Where(one => expected.Contains((one.Topic, one.Partition, new NodeId(one.Leader))));
    }
}
