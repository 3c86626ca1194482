using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Implements the consumer group API. Membership requests go to the coordinator (<see cref="GroupMembership"/>); message and offset
/// requests go to the partition leaders.
/// </summary>
/// <param name="traces">Null if tracing is disabled.</param>
/// <param name="rankOf">Ranks partitions; polls visit lower ranks first.</param>
internal sealed partial class GroupRequests(
    GroupMembership membership,
    IPartitionRoutes routes,
    IMetadataLog metadata,
    TimeProvider time,
    TraceBuffer? traces,
    Func<TopicPartition, GroupId, int> rankOf,
    ActivityRegistry activity
) : IGroupRequests
{
    /// <summary>Maximum concurrent queries when querying all partitions.</summary>
    private const int MaxConcurrentQueries = 64;

    public async ValueTask<Result<Membership>> JoinAsync(JoinRequest request, CancellationToken cancellationToken)
    {
        Result<Membership> joined = await membership.JoinAsync(request, cancellationToken);
        await (joined.IsOk ? subscriptions.FixStartAsync(request) : Task.CompletedTask);
        return joined;
    }

    public ValueTask<Result<HeartbeatResult>> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellationToken) =>
        membership.HeartbeatAsync(request, cancellationToken);

    public ValueTask<Result<AssignmentRoundResponse>> StepAsync(
        string group,
        string member,
        RoundStep roundStep,
        CancellationToken cancellationToken
    ) => membership.StepAsync(group, member, roundStep, cancellationToken);

    public ValueTask<Error> LeaveAsync(string group, string member, CancellationToken cancellationToken) =>
        membership.LeaveAsync(group, member, cancellationToken);

    public ValueTask<Result<IReadOnlyList<GroupSummary>>> ListAsync(CancellationToken cancellationToken) =>
        new(membership.List().ToArray());

    public ValueTask<Error> PauseAsync(string group, bool isPaused, CancellationToken cancellationToken) =>
        membership.PauseAsync(group, isPaused, cancellationToken);

    public async ValueTask<Error> DeleteAsync(string group, CancellationToken cancellationToken)
    {
        if (!(await membership.DeleteAsync(group, cancellationToken)).TryGet(out GroupImage? deleted, out Error error))
        {
            return error;
        }

        await ForgetAsync(deleted, cancellationToken);
        return default;
    }

    /// <summary>
    /// Removes a deleted group's offsets, best effort. Leftover offsets are harmless because a re-created group gets a new id.
    /// </summary>
    public async Task ForgetAsync(GroupImage deleted, CancellationToken cancellationToken)
    {
        foreach (GroupPartition read in (await PartitionsOfAsync(deleted, cancellationToken)).Where(static one => !one.Committed.IsNone))
        {
            using OperationReply reply = await routes.OperateAsync(read.Partition, GroupQuery.Forget(deleted.Id), cancellationToken);
        }
    }

    /// <summary>
    /// Returns whether deleting the group would redeliver retained messages that it has settled. Returns true if a leader does not respond.
    /// </summary>
    public async Task<bool> WouldRedeliverAsync(GroupImage group, CancellationToken cancellationToken)
    {
        foreach (TopicPartition[] some in metadata.Image.Topics.SelectMany(Partitions).Chunk(MaxConcurrentQueries))
        {
            bool[] repeats = new bool[some.Length];
            await TaskWaiting.AllAsync(
                some.Select(async (partition, i) => repeats[i] = await WouldRedeliverAsync(group.Id, partition, cancellationToken))
            );
            if (repeats.Contains(true))
            {
                return true;
            }
        }

        return false;
    }

    private async Task<bool> WouldRedeliverAsync(GroupId group, TopicPartition partition, CancellationToken cancellationToken)
    {
        using OperationReply place = await routes.OperateAsync(partition, GroupQuery.Describe(group), cancellationToken);
        if (place.Error.Code != ErrorCode.None || PositionReply.Read(place.Body.Span) is not { Committed.IsNone: false } stand)
        {
            return place.Error.Code != ErrorCode.None;
        }

        // the default group id lags by all messages
        using OperationReply all = await routes.OperateAsync(partition, GroupQuery.Describe(default), cancellationToken);
        return all.Error.Code != ErrorCode.None || PositionReply.Read(all.Body.Span) is not { } whole || whole.Lag > stand.Lag;
    }

    /// <summary>
    /// The group's position in every partition of its topics. The metadata lists only the topics of current members. For a group without
    /// members the leaders of all topics are asked, because the committed offsets are stored in the partitions.
    /// </summary>
    private async ValueTask<IReadOnlyList<GroupPartition>> PartitionsOfAsync(GroupImage group, CancellationToken cancellationToken)
    {
        MetadataImage image = metadata.Image;
        bool hasMembers = group.Members.Count > 0;
        IEnumerable<TopicPartition> asked = hasMembers
            ? GroupSubscriptions.TopicsOf(image, group).SelectMany(Partitions)
            : image.Topics.SelectMany(Partitions);
        List<GroupPartition> all = [];
        foreach (TopicPartition[] some in asked.Chunk(hasMembers ? int.MaxValue : MaxConcurrentQueries))
        {
            GroupPartition[] stands = new GroupPartition[some.Length];
            await TaskWaiting.AllAsync(
                some.Select(
                    async (partition, i) =>
                    {
                        string topic = NameOf(partition.Topic);
                        stands[i] = (await DescribePartitionAsync(group, topic, partition, cancellationToken)).TryGet(
                            out GroupPartition? known,
                            out Error reason
                        )
                            ? known
                            : new GroupPartition(topic, partition, MemberOf(group, partition), Offset.None, Offset.None, 0, 0, 0, reason);
                    }
                )
            );
            all.AddRange(stands);
        }

        return hasMembers
            ? all
            :
            [
                .. all.GroupBy(static one => one.Topic)
                    .Where(topic => GroupSubscriptions.MayRead(group, topic))
                    .SelectMany(static one => one),
            ];
    }

    private static IEnumerable<TopicPartition> Partitions(TopicImage topic) =>
        topic.Partitions.Select(partition => new TopicPartition(topic.Id, partition.Index));
}
