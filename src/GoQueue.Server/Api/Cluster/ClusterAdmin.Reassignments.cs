using Google.Protobuf.Collections;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Plans;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Cluster;

/// <summary>Plans, starts, describes, throttles and cancels replica reassignments.</summary>
internal sealed partial class ClusterAdmin
{
    public Result<V1.PlanReassignmentResponse> Plan(V1.PlanReassignmentRequest request)
    {
        if (
            !Find(out IClusterRequests? cluster, out Error error)
            || !cluster.PlanReassignment(TopicsOf(request.Topics)).TryGet(out IReadOnlyList<ReplicaMove>? moves, out error)
        )
        {
            return error;
        }

        V1.PlanReassignmentResponse response = new();
        response.Moves.AddRange(moves.Select(ClusterMapping.ToWire));
        return response;
    }

    public async ValueTask<Result<V1.StartReassignmentResponse>> StartReassignmentAsync(
        V1.StartReassignmentRequest request,
        CancellationToken cancellationToken
    )
    {
        if (CheckPlanIsCurrent(request) is { Code: not ErrorCode.None } stale)
        {
            return stale;
        }

        long? rate = request.HasBytesPerSecond ? request.BytesPerSecond : null;
        Result<Planned<ReassignmentProgress>> ran = await plans.RunAsync(
            request,
            async acts =>
                WantedOf(request, acts.Cluster).TryGet(out IReadOnlyList<WantedReplicas>? wanted, out Error wrong)
                    ? await acts.Cluster.StartReassignmentAsync(wanted, rate, cancellationToken)
                    : wrong,
            cancellationToken
        );
        return ran.TryGet(out Planned<ReassignmentProgress> started, out Error error)
            ? new V1.StartReassignmentResponse { Plan = started.Plan, Reassignment = await ToWireAsync(started, cancellationToken) }
            : error;
    }

    public async ValueTask<Result<V1.GetReassignmentResponse>> GetReassignmentAsync(
        V1.GetReassignmentRequest request,
        CancellationToken cancellationToken
    ) =>
        Find(out IClusterRequests? cluster, out Error error)
            ? new V1.GetReassignmentResponse { Reassignment = await ToWireAsync(cluster.Reassignment(), cancellationToken) }
            : error;

    public async ValueTask<Result<V1.AlterReassignmentResponse>> AlterReassignmentAsync(
        V1.AlterReassignmentRequest request,
        CancellationToken cancellationToken
    )
    {
        Result<V1.Plan?> ran = await plans.RunAsync(
            request,
            acts => acts.Cluster.SetReassignmentRateAsync(request.BytesPerSecond, cancellationToken),
            cancellationToken
        );
        return !ran.TryGet(out V1.Plan? plan, out Error error) ? error
            : plan is not null ? new V1.AlterReassignmentResponse { Plan = plan }
            : Find(out IClusterRequests? cluster, out error)
                ? new V1.AlterReassignmentResponse { Reassignment = await ToWireAsync(cluster.Reassignment(), cancellationToken) }
            : error;
    }

    public async ValueTask<Result<V1.CancelReassignmentResponse>> CancelReassignmentAsync(
        V1.CancelReassignmentRequest request,
        CancellationToken cancellationToken
    )
    {
        Result<Planned<ReassignmentProgress>> ran = await plans.RunAsync(
            request,
            acts => acts.Cluster.CancelReassignmentAsync(TopicsOf(request.Topics), cancellationToken),
            cancellationToken
        );
        return ran.TryGet(out Planned<ReassignmentProgress> cancelled, out Error error)
            ? new V1.CancelReassignmentResponse { Plan = cancelled.Plan, Reassignment = await ToWireAsync(cancelled, cancellationToken) }
            : error;
    }

    private async ValueTask<V1.Reassignment?> ToWireAsync(Planned<ReassignmentProgress> ran, CancellationToken cancellationToken) =>
        ran.Applied is { } progress ? await ToWireAsync(progress, cancellationToken) : null;

    /// <summary>Converts the progress, adding the remaining data that the leaders report.</summary>
    private async ValueTask<V1.Reassignment> ToWireAsync(ReassignmentProgress progress, CancellationToken cancellationToken) =>
        ClusterMapping.ToWire(
            broker.IfOpen?.CatchUps is { } leaders ? await leaders.QueryLeadersAsync(progress, cancellationToken) : progress
        );

    /// <summary>Rejects a stale plan. A partition that already has the requested replicas is accepted, so retries are idempotent.</summary>
    private Error CheckPlanIsCurrent(V1.StartReassignmentRequest request)
    {
        foreach (V1.ReplicaMove move in request.AsPlanned ? request.Moves : [])
        {
            if (
                broker.Image.TryGetTopic(move.Topic, out TopicImage? topic)
                && (uint)move.Partition < (uint)topic.Partitions.Count
                && topic.Partitions[move.Partition].Target is var now
                && !IsSame(now, move.From)
                && !IsSame(now, move.To)
            )
            {
                return new Error(
                    ErrorCode.PreconditionFailed,
                    $"the replicas of partition {move.Partition} of topic {move.Topic} are now {string.Join(' ', now)}, not "
                        + $"{string.Join(' ', move.From)}: nothing was moved; create a new plan"
                );
            }
        }

        return default;
    }

    private static bool IsSame(NodeList replicas, IEnumerable<string> names) =>
        replicas.Select(static node => node.Value).SequenceEqual(names);

    private static Result<IReadOnlyList<WantedReplicas>> WantedOf(V1.StartReassignmentRequest request, IClusterRequests cluster)
    {
        List<WantedReplicas> wanted = [];
        if (request.Moves.Count == 0)
        {
            if (!cluster.PlanReassignment(TopicsOf(request.Topics)).TryGet(out IReadOnlyList<ReplicaMove>? moves, out Error error))
            {
                return error;
            }

            wanted.AddRange(moves.Select(move => new WantedReplicas(move.TopicName, move.Partition.Partition.Value, move.To)));
            return wanted;
        }

        if (request.Topics.Count > 0)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                "moves and topics are mutually exclusive: topics selects the topics for a generated plan"
            );
        }

        foreach (V1.ReplicaMove move in request.Moves)
        {
            if (move.To.Distinct(StringComparer.Ordinal).Count() != move.To.Count)
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"the target replicas of partition {move.Partition} of topic {move.Topic} contain a node twice: "
                        + $"{string.Join(' ', move.To)}"
                );
            }

            wanted.Add(new WantedReplicas(move.Topic, move.Partition, NodeList.From(move.To.Select(static node => new NodeId(node)))));
        }

        return wanted;
    }

    private static RepeatedField<string>? TopicsOf(RepeatedField<string> topics) => topics.Count == 0 ? null : topics;
}
