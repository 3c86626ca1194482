using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>Per-message queries, and offset resets that apply a dry-run plan.</summary>
internal sealed partial class GroupRequests
{
    public async ValueTask<Result<IReadOnlyList<GroupPartition>>> DescribeAsync(
        string group,
        string topic,
        CancellationToken cancellationToken
    )
    {
        if (!metadata.Image.TryGetTopic(topic, out TopicImage? image))
        {
            return new Error(ErrorCode.UnknownTopic, $"topic '{topic}' does not exist");
        }

        Result<GroupImage> found = await membership.FindAsync(group, cancellationToken);
        if (!found.IsOk && found.Error.Code != ErrorCode.UnknownGroup)
        {
            return found.Error;
        }

        TopicPartition[] partitions = [.. Partitions(image)];
        GroupPartition[] stands = new GroupPartition[partitions.Length];
        await TaskWaiting.AllAsync(
            partitions.Select(
                async (partition, i) =>
                {
                    Result<GroupPartition> stand = await DescribePartitionAsync(
                        found.IsOk ? found.Value : null,
                        topic,
                        partition,
                        cancellationToken
                    );
                    stands[i] = stand.TryGet(out GroupPartition? known, out Error reason)
                        ? known
                        : new GroupPartition(topic, partition, null, Offset.None, Offset.None, 0, 0, 0, reason);
                }
            )
        );
        return stands;
    }

    public async ValueTask<Result<GroupMessages>> DescribeMessagesAsync(
        string group,
        TopicPartition partition,
        Offset from,
        Offset upTo,
        CancellationToken cancellationToken
    )
    {
        if (!(await membership.FindAsync(group, cancellationToken)).TryGet(out GroupImage? image, out Error error))
        {
            return error;
        }

        using OperationReply reply = await routes.OperateAsync(
            partition,
            new GroupMessagesQuery(image.Id, from, upTo).ToOperation(),
            cancellationToken
        );
        return reply.Error.Code != ErrorCode.None ? reply.Error
            : GroupMessagesQuery.ReadReply(reply.Body.Span) is { } messages ? messages
            : new Error(ErrorCode.Internal, $"the leader of {partition} returned an unexpected response to a request for messages");
    }

    public async ValueTask<Result<long>> CountMessagesAsync(TopicPartition partition, Offset before, CancellationToken cancellationToken)
    {
        // the default group id has settled nothing
        using OperationReply reply = await routes.OperateAsync(
            partition,
            new UnsettledQuery(default, before).ToOperation(),
            cancellationToken
        );
        return reply.Error.Code != ErrorCode.None ? reply.Error : UnsettledQuery.ReadReply(reply.Body.Span);
    }

    /// <summary>
    /// Runs a change with the group paused, so that its position stays stable. If this node fails meanwhile, the group stays paused and is
    /// described as such.
    /// </summary>
    private async ValueTask<Result<IReadOnlyList<PositionChange>>> WhilePausedAsync(
        GroupImage group,
        Func<ValueTask<Result<IReadOnlyList<PositionChange>>>> change,
        CancellationToken cancellationToken
    )
    {
        if (group.IsPaused)
        {
            return await change();
        }

        if (await membership.PauseAsync(group.Name, isPaused: true, cancellationToken) is { Code: not ErrorCode.None } error)
        {
            return error;
        }

        try
        {
            return await change();
        }
        finally
        {
            await membership.PauseAsync(group.Name, isPaused: false, CancellationToken.None);
        }
    }

    /// <summary>
    /// Validates every partition's offset against the plan before resetting any. Later settlements fall in the range that the reset
    /// abandons anyway.
    /// </summary>
    private async ValueTask<Result<IReadOnlyList<PositionChange>>> ResetAsPlannedAsync(
        GroupImage group,
        TopicImage topic,
        IReadOnlyList<PositionChange> planned,
        string? by,
        CancellationToken cancellationToken
    )
    {
        if (planned.Count == 0 || planned.DistinctBy(static change => change.Partition).Count() != planned.Count)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                "a plan must list at least one partition, and each partition only once: send the result of the dry run"
            );
        }

        foreach (PositionChange change in planned)
        {
            if (change.Partition.Value >= topic.Partitions.Count)
            {
                return new Error(
                    ErrorCode.UnknownPartition,
                    $"topic {topic.Name} has partitions 0 to {topic.Partitions.Count - 1}; partition {change.Partition} does not exist"
                );
            }

            TopicPartition partition = new(topic.Id, change.Partition);
            if (
                !(await DescribePartitionAsync(group, topic.Name, partition, cancellationToken)).TryGet(
                    out GroupPartition? now,
                    out Error error
                )
            )
            {
                return error;
            }

            if (now.Committed != change.From)
            {
                return new Error(
                    ErrorCode.PreconditionFailed,
                    $"the committed offset of group {group.Name} in partition {change.Partition} is now {now.Committed}, not "
                        + $"{change.From}: no offsets were changed; repeat the dry run"
                );
            }

            if (!(await TargetAsync(new ResetTarget.ToOffset(change.To), partition, now, cancellationToken)).TryGet(out _, out error))
            {
                return error.Code == ErrorCode.OffsetOutOfRange
                    ? new Error(ErrorCode.PreconditionFailed, $"{error.Detail}: no offsets were changed; repeat the dry run")
                    : error;
            }
        }

        // Exclusive members may track their own positions and commit them.
        if (
            !(group.Type == GroupType.Exclusive ? await membership.ReleaseAsync(group.Id, topic, cancellationToken) : group).TryGet(
                out GroupImage? free,
                out Error inUse
            )
        )
        {
            return inUse;
        }

        foreach (PositionChange change in planned)
        {
            if (
                await ResetAsync(free, new TopicPartition(topic.Id, change.Partition), change.To, by, cancellationToken) is
                { Code: not ErrorCode.None } failed
            )
            {
                return failed;
            }
        }

        return planned.ToArray();
    }

    /// <param name="to">None removes the group's offset.</param>
    private async ValueTask<Error> ResetAsync(
        GroupImage group,
        TopicPartition partition,
        Offset to,
        string? by,
        CancellationToken cancellationToken
    )
    {
        GroupMessages? before =
            traces is not null
            && await DescribeMessagesAsync(group.Name, partition, default, Offset.Max(to, new Offset(1)), cancellationToken)
                is { IsOk: true } seen
                ? seen.Value
                : null;
        using OperationReply reply = await routes.OperateAsync(
            partition,
            to.IsNone ? GroupQuery.Forget(group.Id) : new PositionOperation(group.Id, EpochOf(group), to, IsReset: true).ToOperation(),
            cancellationToken
        );
        if (reply.Error.Code == ErrorCode.None && before is not null)
        {
            traces?.Reset(group.Id, partition, before, to, by);
        }

        return reply.Error;
    }
}
