using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Controller;

/// <summary>
/// Handles cluster admin requests on any node, using the controller's policies. Compare-and-set resolves concurrent proposals.
/// </summary>
internal sealed partial class ClusterRequests(NodeId self, IMetadataLog metadata, IMetadataQuorum quorum) : IClusterRequests
{
    /// <summary>Describes the problems that running nodes report about themselves.</summary>
    public Func<IReadOnlyList<string>> NodeProblems { get; init; } = static () => [];

    /// <summary>Set only by the deliberate bug that ignores a stalled disk (ADR 0015).</summary>
    public bool HidesStalls { get; init; }

    /// <summary>Null in a dry run, which has no connections to other nodes.</summary>
    public LevelUpgrades? Levels { get; init; }

    public async ValueTask<Result<byte>> FinalizeUpgradeAsync(CancellationToken cancellationToken)
    {
        Invariant.Check(Levels is not null, "a finalization has no dry run");
        if (!(await quorum.ReadIndexAsync(cancellationToken)).TryGet(out _, out Error error))
        {
            return error;
        }

        MetadataImage image = metadata.Image;
        if (image.Level == FormatLevel.Newest)
        {
            return image.Level;
        }

        if (!Levels.PlanFinalization(image).TryGet(out RaiseLevelCommand? raise, out error))
        {
            return error;
        }

        return ErrorOf(await metadata.DecideAsync(raise, cancellationToken)) is { } rejection ? rejection : raise.Level;
    }

    public async ValueTask<Result<int>> ClearDataLossAsync(long? through, CancellationToken cancellationToken)
    {
        if (!(await quorum.ReadIndexAsync(cancellationToken)).TryGet(out _, out Error unavailable))
        {
            return unavailable;
        }

        long[] versions =
        [
            .. LossRules.Uncleared(metadata.Image).Select(static lost => lost.Version).Where(version => !(version > through)),
        ];
        return
            versions.Length > 0 && ErrorOf(await metadata.DecideAsync(new ClearLossCommand(versions[^1]), cancellationToken)) is { } error
            ? error
            : versions.Length;
    }

    public async ValueTask<Result<ReassignmentProgress>> StartReassignmentAsync(
        IReadOnlyList<WantedReplicas> moves,
        long? bytesPerSecond,
        CancellationToken cancellationToken
    )
    {
        if (bytesPerSecond is { } rate && await SetReassignmentRateAsync(rate, cancellationToken) is { } refused)
        {
            return refused;
        }

        return await ReassignAsync(view => Starts(view, moves), cancellationToken);
    }

    public async ValueTask<Result<ReassignmentProgress>> CancelReassignmentAsync(
        IReadOnlyCollection<string>? topics,
        CancellationToken cancellationToken
    )
    {
        if (FindUnknown(topics) is { } unknown)
        {
            return unknown;
        }

        Error? error = await metadata.ChangePartitionsAsync(view => Cancels(view, topics), cancellationToken);
        return error is { } failed ? failed : Reassignment();
    }

    public async ValueTask<Error?> SetReassignmentRateAsync(long bytesPerSecond, CancellationToken cancellationToken)
    {
        SetReassignmentRateCommand command = new(bytesPerSecond);
        return command.Validate() ?? ErrorOf(await metadata.DecideAsync(command, cancellationToken));
    }

    public async ValueTask<Error?> AlterSettingsAsync(
        NodeId? node,
        IReadOnlyList<SettingChange> changes,
        CancellationToken cancellationToken
    )
    {
        AlterSettingsCommand command = new(node, [.. changes.OrderBy(static change => change.Key, StringComparer.Ordinal)]);
        return command.Validate() ?? ErrorOf(await metadata.DecideAsync(command, cancellationToken));
    }

    public async ValueTask<Result<AccessRegistry>> AlterAccessAsync(AlterAccessCommand command, CancellationToken cancellationToken)
    {
        if (command.Validate() is { } wrong)
        {
            return wrong;
        }

        return (await metadata.DecideAsync(command, cancellationToken)).TryGet(out MetadataOutcome? outcome, out Error error)
            ? ((MetadataOutcome.AccessAltered)outcome).Access
            : error;
    }

    public async ValueTask<Error?> AlterTenantAsync(AlterTenantCommand command, CancellationToken cancellationToken) =>
        command.Validate() ?? ErrorOf(await metadata.DecideAsync(command, cancellationToken));

    public async ValueTask<Result<PartitionInfo>> TransferLeaderAsync(
        string topic,
        int partition,
        NodeId? to,
        bool isForced,
        CancellationToken cancellationToken
    )
    {
        Error? error = await metadata.ChangePartitionsAsync(view => Transfer(view, topic, partition, to, isForced), cancellationToken);
        if (error is { } failed)
        {
            return failed;
        }

        return Find(metadata.Image, topic, partition).TryGet(out (TopicImage Topic, PartitionImage Partition) found, out Error gone)
            ? Describe(found.Topic, found.Partition)
            : gone;
    }

    public async ValueTask<Result<int>> TransferToPreferredAsync(CancellationToken cancellationToken)
    {
        int changed = 0;
        Error? error = await metadata.ChangePartitionsAsync(
            view =>
            {
                List<PartitionChange> changes = ControllerPolicy.PreferredLeaders(view, int.MaxValue);
                changed = Math.Max(changed, changes.Count);
                return changes;
            },
            cancellationToken
        );
        return error is { } failed ? failed : changed;
    }

    public async ValueTask<Result<ReassignmentProgress>> DrainAsync(NodeId node, CancellationToken cancellationToken)
    {
        if (!metadata.Image.TryGetBroker(node, out _))
        {
            return UnknownNode(node);
        }

        // Plan first, so that nothing changes if too few brokers would remain.
        if (!ReassignmentPlan.Drain(metadata.Image, node).TryGet(out _, out Error tooFew))
        {
            return tooFew;
        }

        Result<MetadataOutcome> marked = await metadata.DecideAsync(
            new AlterBrokerCommand(node, BrokerEpoch.None, BrokerChange.Drain),
            cancellationToken
        );
        if (!marked.IsOk)
        {
            return marked.Error;
        }

        return await ReassignAsync(view => Drains(view, node), cancellationToken);
    }

    public async ValueTask<Error?> UndrainAsync(NodeId node, CancellationToken cancellationToken) =>
        ErrorOf(await metadata.DecideAsync(new AlterBrokerCommand(node, BrokerEpoch.None, BrokerChange.Undrain), cancellationToken));

    public async ValueTask<Error?> PromoteAsync(NodeId node, CancellationToken cancellationToken) =>
        quorum.Status.Members.FirstOrDefault(member => member.Member.Node == node) is { } known
            ? await quorum.PromoteAsync(node, known.Member.Incarnation, cancellationToken)
            : UnknownNode(node);

    public async ValueTask<Error?> RemoveAsync(NodeId node, CancellationToken cancellationToken)
    {
        // Without a quorum, stale metadata would show a stopped node as running.
        if (!(await quorum.ReadIndexAsync(cancellationToken)).TryGet(out _, out Error unavailable))
        {
            return unavailable;
        }

        MetadataImage image = metadata.Image;
        bool isBroker = image.TryGetBroker(node, out BrokerImage? broker);
        QuorumMemberStatus? member = quorum.Status.Members.FirstOrDefault(member => member.Member.Node == node);
        if (!isBroker && member is null)
        {
            return UnknownNode(node);
        }

        if (isBroker && (!broker!.IsFenced || image.TopicsOn(node).Any()))
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"node {node} {(broker.IsFenced ? "still has replicas: drain it first" : "is running: drain it and stop it first")}"
            );
        }

        if (member is not null && await quorum.RemoveAsync(node, member.Member.Incarnation, cancellationToken) is { } error)
        {
            return error;
        }

        return isBroker ? ErrorOf(await metadata.DecideAsync(new UnregisterBrokerCommand(node, broker!.Epoch), cancellationToken)) : null;
    }

    /// <summary>
    /// Proposes failover for a failed local log. Returns null when the change is committed, or when no other replica has every committed
    /// record.
    /// </summary>
    public ValueTask<Error?> ReportFailureAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        metadata.ChangePartitionsAsync(
            view =>
                view.Image.TryGetTopic(partition.Topic, out TopicImage? topic)
                && PartitionPolicy.WithoutFailed(topic, topic.Partitions[partition.Partition.Value], self, view) is { } change
                    ? new List<PartitionChange> { change }
                    : new List<PartitionChange>(),
            cancellationToken
        );

    /// <summary>Starts moves. The progress counts them even if they have already finished, which resets the total in the metadata.</summary>
    private async ValueTask<Result<ReassignmentProgress>> ReassignAsync(
        Func<ClusterView, Result<List<PartitionChange>>> decide,
        CancellationToken cancellationToken
    )
    {
        int started = 0;
        Error? error = await metadata.ChangePartitionsAsync(
            view =>
            {
                Result<List<PartitionChange>> changes = decide(view);
                started = Math.Max(started, changes.IsOk ? changes.Value.Count : 0);
                return changes;
            },
            cancellationToken
        );
        ReassignmentProgress progress = Reassignment();
        return error is { } failed ? failed : progress with { Total = progress.Total == 0 ? started : progress.Total };
    }

    private static Result<List<PartitionChange>> Starts(ClusterView view, IReadOnlyList<WantedReplicas> moves)
    {
        SortedDictionary<TopicPartition, PartitionChange> changes = [];
        foreach (WantedReplicas move in moves)
        {
            if (
                !Find(view.Image, move.Topic, move.Partition)
                    .TryGet(out (TopicImage Topic, PartitionImage Partition) found, out Error unknown)
            )
            {
                return unknown;
            }

            if (
                !ReassignmentPolicy
                    .Start(found.Topic, found.Partition, move.Replicas, view)
                    .TryGet(out PartitionChange? change, out Error error)
                && error.Code != ErrorCode.None
            )
            {
                return error;
            }

            if (change is not null && !changes.TryAdd(change.Partition, change))
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"partition {move.Partition} of topic {move.Topic} appears in more than one move"
                );
            }
        }

        return changes.Values.ToList();
    }

    private static Result<List<PartitionChange>> Cancels(ClusterView view, IReadOnlyCollection<string>? topics)
    {
        List<PartitionChange> changes = [];
        foreach (TopicPartition id in view.Image.Reassigning)
        {
            bool isMeant = view.Image.TryGetTopic(id.Topic, out TopicImage? topic) && (topics is null || topics.Contains(topic.Name));
            if (!isMeant)
            {
                continue;
            }

            Result<PartitionChange?> cancelled = ReassignmentPolicy.Cancel(topic!, topic!.Partitions[id.Partition.Value], view);
            if (!cancelled.IsOk)
            {
                return cancelled.Error;
            }

            if (cancelled.Value is { } change)
            {
                changes.Add(change);
            }
        }

        return changes;
    }

    /// <summary>Returns the changes that give a topic's partitions its replication factor.</summary>
    public static Result<List<PartitionChange>> Resizes(ClusterView view, TopicId id) =>
        view.Image.TryGetTopic(id, out TopicImage? topic)
            ? Starts(view, Wanted(ReassignmentPlan.Resize(view.Image, topic, topic.Settings.ReplicationFactor)))
            : new List<PartitionChange>();

    private static WantedReplicas[] Wanted(IEnumerable<ReplicaMove> moves) =>
        [.. moves.Select(static move => new WantedReplicas(move.TopicName, move.Partition.Partition.Value, move.To))];

    private static Result<List<PartitionChange>> Drains(ClusterView view, NodeId node) =>
        ReassignmentPlan.Drain(view.Image, node).TryGet(out IReadOnlyList<ReplicaMove>? moves, out Error tooFew)
            ? Starts(view, Wanted(moves))
            : tooFew;

    private static Result<List<PartitionChange>> Transfer(ClusterView view, string topicName, int partition, NodeId? to, bool isForced)
    {
        if (!Find(view.Image, topicName, partition).TryGet(out (TopicImage Topic, PartitionImage Partition) found, out Error unknown))
        {
            return unknown;
        }

        NodeId target = to ?? found.Partition.PreferredLeader;
        if (found.Partition.Leader == target)
        {
            return new List<PartitionChange>();
        }

        return PartitionPolicy
            .Transfer(found.Topic, found.Partition, target, isForced, view)
            .TryGet(out PartitionChange? change, out Error error)
            ? new List<PartitionChange> { change }
            : error;
    }

    private static Error? ErrorOf(Result<MetadataOutcome> result) => result.IsOk ? null : result.Error;

    private static Error UnknownNode(NodeId node) => new(ErrorCode.UnknownNode, $"the cluster has no node {node}");
}
