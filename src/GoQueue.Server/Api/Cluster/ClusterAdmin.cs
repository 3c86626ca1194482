using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Peers.Formation;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Storage.Directories;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Cluster;

/// <summary>
/// Cluster administration for both gRPC and REST, so each operation has one behaviour and shape. Only translates between protobuf messages
/// and the broker's interface.
/// </summary>
internal sealed partial class ClusterAdmin(
    BrokerPorts broker,
    PlanRunner plans,
    NodeShortages shortages,
    DiskMonitor disks,
    ProblemStartTimes times,
    NodeStatsCollector collector,
    QuorumProgress quorumProgress,
    AccessWarnings access,
    Authorizer authorizer,
    PeerPortGuard peerPort
)
{
    public async ValueTask<Result<V1.GetClusterResponse>> GetClusterAsync(V1.GetClusterRequest request, CancellationToken cancellationToken)
    {
        if (!Find(out IClusterRequests? cluster, out Error error))
        {
            return error;
        }

        ClusterInfo info = cluster.Info();
        V1.GetClusterResponse response = new()
        {
            Node = info.Self.Value,
            MetadataVersion = info.Version,
            Brokers = info.BrokerCount,
            Topics = info.TopicCount,
            Partitions = info.PartitionCount,
            Quorum = ClusterMapping.ToWire(info.Quorum, broker.Image),
            FormatLevel = broker.Image.Level,
        };
        await quorumProgress.CompleteAsync(response.Quorum, cancellationToken);
        if (info.ClusterId is { } id)
        {
            response.ClusterId = id;
        }

        if (info.Controller is { } controller)
        {
            response.Controller = controller.Value;
        }

        return response;
    }

    /// <summary>Returns the health of the cluster and of this node.</summary>
    public async ValueTask<Result<V1.GetClusterHealthResponse>> GetHealthAsync(
        V1.GetClusterHealthRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        if (!Find(out IClusterRequests? cluster, out Error error))
        {
            return error;
        }

        V1.Broker[] nodes = [.. cluster.Brokers().Select(ClusterMapping.ToWire)];
        Task<IReadOnlyList<string>> storageWarnings = broker.Api.Quotas.ListWarningsAsync(cancellationToken);
        await Task.WhenAll(storageWarnings, collector.CompleteAsync(nodes, cancellationToken));
        ClusterHealth health = cluster.Health();
        V1.GetClusterHealthResponse response = ClusterMapping.ToWire(health);
        await times.FillAsync(cluster, health, response, cancellationToken);
        response.Problems.AddRange(shortages.Problems());
        response.Problems.AddRange(disks.Problems(DiskLevel.Full));
        BackupStatus backups = await broker.Api.BackupJobs.Monitor.GetStatusAsync(cancellationToken);
        response.Problems.AddRange(backups.Problems);
        response.Healthy &= response.Problems.Count == 0;
        response.Problems.AddRange(HealthProblems.Warnings(health));
        if (
            SingleCopyText.Of([.. health.SingleCopyTopics.Where(topic => authorizer.IsVisible(http, ResourceKind.Topic, topic))]) is
            { } single
        )
        {
            response.Problems.Add(single);
        }

        response.Problems.AddRange(backups.Warnings);
        response.Problems.AddRange(shortages.Warnings());
        response.Problems.AddRange(disks.Problems(DiskLevel.Low));
        response.Problems.AddRange(await storageWarnings);
        response.Problems.AddRange(SnsWarnings.Of(broker.Image, topic => authorizer.IsVisible(http, ResourceKind.Topic, topic)));
        response.Problems.AddRange(access.OfCluster());
        response.Problems.AddRange(
            nodes.SelectMany(static node => node.CertificateWarnings, static (node, text) => $"node {node.Node}: {text}")
        );
        response.Problems.AddRange(nodes.SelectMany(static node => node.IdentityWarnings).Distinct());
        response.Problems.AddRange(peerPort.Warnings()); // not part of Healthy: a rolling upgrade waits for that flag
        return response;
    }

    public async ValueTask<Result<V1.ListBrokersResponse>> ListBrokersAsync(
        V1.ListBrokersRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!Find(out IClusterRequests? cluster, out Error error))
        {
            return error;
        }

        V1.ListBrokersResponse response = new();
        response.Brokers.AddRange(cluster.Brokers().Select(ClusterMapping.ToWire));
        await collector.CompleteAsync(response.Brokers, cancellationToken);
        return response;
    }

    public Result<V1.ListEventsResponse> ListEvents(V1.ListEventsRequest request)
    {
        if (!Find(out IClusterRequests? cluster, out Error error))
        {
            return error;
        }

        Metadata.MetadataImage image = broker.Image;
        V1.ListEventsResponse response = new() { Total = image.EventCount };
        response.Events.AddRange(cluster.Events().Select(each => ClusterMapping.ToWire(each, image)));
        return response;
    }

    public async ValueTask<Result<V1.FinalizeUpgradeResponse>> FinalizeUpgradeAsync(
        V1.FinalizeUpgradeRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!Find(out IClusterRequests? cluster, out Error error))
        {
            return error;
        }

        Result<byte> finalized = await cluster.FinalizeUpgradeAsync(cancellationToken);
        return finalized.TryGet(out byte level, out error) ? new V1.FinalizeUpgradeResponse { FormatLevel = level } : error;
    }

    public async ValueTask<Result<V1.ClearDataLossResponse>> ClearDataLossAsync(
        V1.ClearDataLossRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!Find(out IClusterRequests? cluster, out Error error))
        {
            return error;
        }

        Result<int> cleared = await cluster.ClearDataLossAsync(request.HasThrough ? request.Through : null, cancellationToken);
        return cleared.TryGet(out int count, out error) ? new V1.ClearDataLossResponse { Cleared = count } : error;
    }

    public async ValueTask<Result<V1.TransferLeaderResponse>> TransferLeaderAsync(
        V1.TransferLeaderRequest request,
        CancellationToken cancellationToken
    )
    {
        NodeId? to = request.HasTo ? new NodeId(request.To) : null;
        Result<Planned<PartitionInfo>> ran = await plans.RunAsync(
            request,
            acts => acts.Cluster.TransferLeaderAsync(request.Topic, request.Partition, to, request.Forced, cancellationToken),
            cancellationToken
        );
        return ran.TryGet(out Planned<PartitionInfo> moved, out Error error)
            ? new V1.TransferLeaderResponse
            {
                Plan = moved.Plan,
                Partition = moved.Applied is { } partition ? ClusterMapping.ToWire(partition) : null,
            }
            : error;
    }

    public async ValueTask<Result<V1.BalanceLeadersResponse>> BalanceLeadersAsync(
        V1.BalanceLeadersRequest request,
        CancellationToken cancellationToken
    )
    {
        V1.BalanceLeadersResponse response = new();
        Result<V1.Plan?> ran = await plans.RunAsync(
            request,
            async acts =>
            {
                Result<int> changed = await acts.Cluster.TransferToPreferredAsync(cancellationToken);
                response.Changed = changed.IsOk ? changed.Value : 0;
                return changed.IsOk ? null : changed.Error;
            },
            cancellationToken
        );
        if (!ran.TryGet(out V1.Plan? plan, out Error error))
        {
            return error;
        }

        return plan is null ? response : new V1.BalanceLeadersResponse { Plan = plan };
    }

    public async ValueTask<Result<V1.TransferControllerResponse>> TransferControllerAsync(
        V1.TransferControllerRequest request,
        CancellationToken cancellationToken
    )
    {
        if (broker.IfOpen?.Quorum is not { } quorum)
        {
            return NoCluster();
        }

        Result<V1.Plan?> ran = await PlanRunner.RunAsync(
            request,
            () => new(PlanControllerTransfer(quorum.Status, request.Node)),
            async () => await quorum.TransferLeadershipAsync(new NodeId(request.Node), cancellationToken) ?? default
        );
        if (!ran.TryGet(out V1.Plan? plan, out Error error))
        {
            return error;
        }

        V1.TransferControllerResponse response = new() { Plan = plan };
        if (plan is null && quorum.Status.Leader is { } leader)
        {
            response.Controller = leader.Value;
        }

        return response;
    }

    public async ValueTask<Result<V1.DrainBrokerResponse>> DrainAsync(V1.DrainBrokerRequest request, CancellationToken cancellationToken)
    {
        Result<Planned<ReassignmentProgress>> ran = await plans.RunAsync(
            request,
            acts => acts.Cluster.DrainAsync(new NodeId(request.Node), cancellationToken),
            cancellationToken
        );
        return ran.TryGet(out Planned<ReassignmentProgress> drained, out Error error)
            ? new V1.DrainBrokerResponse
            {
                Plan = drained.Plan,
                Reassignment = drained.Applied is { } progress ? ClusterMapping.ToWire(progress) : null,
            }
            : error;
    }

    public async ValueTask<Result<V1.UndrainBrokerResponse>> UndrainAsync(
        V1.UndrainBrokerRequest request,
        CancellationToken cancellationToken
    ) =>
        (
            await plans.RunAsync(request, acts => acts.Cluster.UndrainAsync(new NodeId(request.Node), cancellationToken), cancellationToken)
        ).TryGet(out V1.Plan? plan, out Error error)
            ? new V1.UndrainBrokerResponse { Plan = plan }
            : error;

    public async ValueTask<Result<V1.PromoteBrokerResponse>> PromoteAsync(
        V1.PromoteBrokerRequest request,
        CancellationToken cancellationToken
    ) =>
        (
            await plans.RunAsync(request, acts => acts.Cluster.PromoteAsync(new NodeId(request.Node), cancellationToken), cancellationToken)
        ).TryGet(out V1.Plan? plan, out Error error)
            ? new V1.PromoteBrokerResponse { Plan = plan }
            : error;

    public async ValueTask<Result<V1.RemoveBrokerResponse>> RemoveAsync(
        V1.RemoveBrokerRequest request,
        CancellationToken cancellationToken
    ) =>
        (
            await plans.RunAsync(request, acts => acts.Cluster.RemoveAsync(new NodeId(request.Node), cancellationToken), cancellationToken)
        ).TryGet(out V1.Plan? plan, out Error error)
            ? new V1.RemoveBrokerResponse { Plan = plan }
            : error;

    private static Result<IReadOnlyList<PlannedChange>> PlanControllerTransfer(QuorumStatus quorum, string to) =>
        quorum.Members.FirstOrDefault(member => member.Member.Node.Value == to) is not { } next
            ? new Error(ErrorCode.UnknownNode, $"node {to} is not a member of the metadata quorum")
        : next.Role != QuorumRole.Voter ? new Error(ErrorCode.InvalidArgument, $"node {to} is a learner and cannot become the leader")
        : quorum.Leader?.Value == to ? (PlannedChange[])[]
        : (PlannedChange[])[new PlannedChange("controller", quorum.Leader?.Value, to)];

    private bool Find([System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out IClusterRequests? cluster, out Error error)
    {
        cluster = broker.IfOpen?.Cluster;
        error = cluster is null ? NoCluster() : default;
        return cluster is not null;
    }

    private static Error NoCluster() => new(ErrorCode.MetadataUnavailable, "this node has not joined a cluster yet; retry shortly");
}
