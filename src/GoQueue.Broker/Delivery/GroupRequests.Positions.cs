using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>Offset commits, resets and position queries.</summary>
internal sealed partial class GroupRequests
{
    public async ValueTask<Error> CommitAsync(CommitRequest request, CancellationToken cancellationToken)
    {
        if (!(await CommitterAsync(request, cancellationToken)).TryGet(out Committer committer, out Error error))
        {
            return error;
        }

        (GroupImage group, int member) = committer;

        foreach (CommittedPosition position in request.Positions)
        {
            PartitionOwner owner = group.OwnerOf(position.Partition);
            bool mayCommit = group.Type == GroupType.Shared || owner.Member == member;
            if (!mayCommit)
            {
                return new Error(
                    ErrorCode.FencedMember,
                    owner.IsUnassigned
                        ? $"partition {position.Partition.Partition} of topic {NameOf(position.Partition.Topic)} is not assigned to {request.Member?.Member ?? "a client outside the group"}"
                        : $"partition {position.Partition.Partition} of topic {NameOf(position.Partition.Topic)} was reassigned to "
                            + $"another member in epoch {owner.Epoch}"
                );
            }

            int epoch = request.Member is null ? EpochOf(group) : owner.Epoch;
            using OperationReply reply = await routes.OperateAsync(
                position.Partition,
                new PositionOperation(group.Id, epoch, position.Next, IsReset: false).ToOperation().In(request.Transaction),
                cancellationToken
            );
            if (reply.Error.Code != ErrorCode.None)
            {
                return reply.Error;
            }
        }

        return request.ConfirmsOwner
            ? await membership.ConfirmOwnersAsync(group, request.Positions.Select(static position => position.Partition), cancellationToken)
            : default;
    }

    public async ValueTask<Result<IReadOnlyList<PositionChange>>> ResetOffsetsAsync(
        ResetOffsetsRequest request,
        CancellationToken cancellationToken
    )
    {
        if (!(await membership.FindAsync(request.Group, cancellationToken)).TryGet(out GroupImage? group, out Error error))
        {
            return error;
        }

        if (!metadata.Image.TryGetTopic(request.Topic, out TopicImage? topic))
        {
            return new Error(ErrorCode.UnknownTopic, $"topic '{request.Topic}' does not exist");
        }

        if (group.Members.Count > 0 && !request.IsDryRun && request.Planned is null)
        {
            return new Error(
                ErrorCode.GroupNotEmpty,
                $"group {group.Name} has {group.Members.Count} members: stop them first, or send the plan from a dry run to reset the "
                    + "offsets while they run"
            );
        }

        if (request.Planned is { } planned && !request.IsDryRun)
        {
            return await WhilePausedAsync(
                group,
                () => ResetAsPlannedAsync(group, topic, planned, request.By, cancellationToken),
                cancellationToken
            );
        }

        List<(TopicPartition Partition, PositionChange Change)> changes = [];
        foreach (
            TopicPartition partition in Partitions(topic).Where(one => request.Partition is null || one.Partition == request.Partition)
        )
        {
            Result<GroupPartition> now = await DescribePartitionAsync(group, topic.Name, partition, cancellationToken);
            Result<Offset> to = now.IsOk ? await TargetAsync(request.Target, partition, now.Value, cancellationToken) : now.Error;
            if (!to.TryGet(out Offset target, out error))
            {
                return error;
            }

            changes.Add((partition, new PositionChange(partition.Partition, now.Value.Committed, target)));
        }

        foreach ((TopicPartition partition, PositionChange change) in request.IsDryRun ? [] : changes)
        {
            if (await ResetAsync(group, partition, change.To, request.By, cancellationToken) is { Code: not ErrorCode.None } failed)
            {
                return failed;
            }
        }

        return changes.ConvertAll(one => one.Change).ToArray();
    }

    public async ValueTask<Result<GroupDescription>> DescribeAsync(string group, CancellationToken cancellationToken) =>
        !(await membership.FindAsync(group, cancellationToken)).TryGet(out GroupImage? image, out Error error)
            ? error
            : membership.Describe(image) with
            {
                Partitions = await BacklogTable.CompleteAsync(
                    routes,
                    image.Id,
                    await PartitionsOfAsync(image, cancellationToken),
                    time,
                    cancellationToken
                ),
            };

    public async ValueTask<Result<GroupDescription>> DescribeMembersAsync(string group, CancellationToken cancellationToken) =>
        (await membership.FindAsync(group, cancellationToken)).TryGet(out GroupImage? image, out Error error)
            ? membership.Describe(image)
            : error;

    public async ValueTask<Result<IReadOnlyList<CommittedPosition>>> PositionsAsync(
        string group,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        if (!(await membership.FindAsync(group, cancellationToken)).TryGet(out GroupImage? image, out Error error))
        {
            return error;
        }

        List<CommittedPosition> positions = [];
        foreach (TopicPartition[] some in partitions.Chunk(MaxConcurrentQueries))
        {
            Result<GroupPartition>[] stands = new Result<GroupPartition>[some.Length];
            await TaskWaiting.AllAsync(
                some.Select(
                    async (partition, i) => stands[i] = await DescribePartitionAsync(image, string.Empty, partition, cancellationToken)
                )
            );
            foreach (Result<GroupPartition> stand in stands)
            {
                if (!stand.TryGet(out GroupPartition? known, out error))
                {
                    return error;
                }

                positions.Add(
                    new CommittedPosition(known.Partition, known.Committed) { Done = known.Done, IsUndecided = known.IsUndecided }
                );
            }
        }

        return positions;
    }

    /// <param name="group">Null describes a group that has consumed nothing.</param>
    private async ValueTask<Result<GroupPartition>> DescribePartitionAsync(
        GroupImage? group,
        string topic,
        TopicPartition partition,
        CancellationToken cancellationToken
    )
    {
        using OperationReply reply = await routes.OperateAsync(partition, GroupQuery.Describe(group?.Id ?? default), cancellationToken);
        if (reply.Error.Code != ErrorCode.None)
        {
            return reply.Error;
        }

        if (PositionReply.Read(reply.Body.Span) is not { } stand)
        {
            return new Error(
                ErrorCode.Internal,
                $"the leader of {partition} returned an unexpected response to a request for group offsets"
            );
        }

        bool startsAtEnd = group is not null && GroupPosition.StartOf(group, metadata.Image, partition) == GroupStart.Latest;
        if (stand.Committed.IsNone && startsAtEnd)
        {
            stand = stand with { Lag = 0, OldestAt = UnixMillis.None };
        }

        long age = stand.OldestAt.IsNone ? 0 : Math.Max(0, UnixMillis.From(time).Value - stand.OldestAt.Value);
        return new GroupPartition(
            topic,
            partition,
            group is null ? null : MemberOf(group, partition),
            stand.Committed,
            stand.End,
            stand.Lag,
            age,
            stand.InFlight,
            default
        )
        {
            DeadLetterError = stand.DeadLetterError.Length > 0 ? stand.DeadLetterError : null,
            IsUndecided = stand.IsUndecided,
            Start = startsAtEnd ? stand.End : stand.Start,
        };
    }

    private async ValueTask<Result<Offset>> TargetAsync(
        ResetTarget target,
        TopicPartition partition,
        GroupPartition now,
        CancellationToken cancellationToken
    )
    {
        Result<PartitionOffsets> range = await routes.OffsetsAsync(partition, cancellationToken);
        if (!range.TryGet(out PartitionOffsets offsets, out Error error))
        {
            return error;
        }

        switch (target)
        {
            case ResetTarget.Earliest:
                return offsets.LogStart;
            case ResetTarget.Latest:
                return offsets.LastStable;
            case ResetTarget.Unread:
                return Offset.None;
            case ResetTarget.ToOffset(Offset offset) when offset >= offsets.LogStart && offset <= offsets.HighWatermark:
                return offset;
            case ResetTarget.ToOffset(Offset offset):
                return new Error(
                    ErrorCode.OffsetOutOfRange,
                    $"offset {offset} of partition {partition.Partition} is outside [{offsets.LogStart}, {offsets.HighWatermark}]"
                );
            case ResetTarget.ToTime(UnixMillis instant):
                Result<Offset> found = await routes.OffsetForTimeAsync(partition, instant, cancellationToken);
                return found.TryGet(out Offset at, out error)
                    ? at.IsNone
                        ? offsets.LastStable
                        : at
                    : error;
            default:
                throw new InvariantViolationException($"reset target {target.GetType().Name} has no rule for {now.Partition}");
        }
    }

    /// <summary>
    /// Resolves the committer. A non-member may commit only while the group is empty; its first commit creates the group.
    /// </summary>
    private async ValueTask<Result<Committer>> CommitterAsync(CommitRequest request, CancellationToken cancellationToken)
    {
        if (request.Member is { } member)
        {
            return (await membership.FindMemberAsync(request.Group, member, cancellationToken)).TryGet(
                out GroupMember found,
                out Error unknown
            )
                ? new Committer(found.Group, found.Member.Id.Number)
                : unknown;
        }

        Result<GroupImage> known = await membership.FindAsync(request.Group, cancellationToken);
        if (known.Error.Code == ErrorCode.UnknownGroup)
        {
            if (await FindBeyondEndAsync(request.Positions, cancellationToken) is { Code: not ErrorCode.None } wrong)
            {
                return wrong; // do not create a group for a mistyped offset
            }

            known = await membership.EnsureExistsAsync(
                request.Group,
                request.Type,
                GroupStart.Earliest,
                Assignor.Sticky,
                null,
                cancellationToken
            );
        }

        if (!known.TryGet(out GroupImage? group, out Error error))
        {
            return error;
        }

        await membership.RecordUseAsync(group, cancellationToken);
        return group.Members.Count > 0
            ? new Error(ErrorCode.FencedMember, $"group {request.Group} has members; a commit must include a member id and epoch")
            : new Committer(group, 0);
    }

    /// <summary>Returns an error if any position is beyond its partition's end.</summary>
    private async ValueTask<Error> FindBeyondEndAsync(IReadOnlyList<CommittedPosition> positions, CancellationToken cancellationToken)
    {
        foreach (CommittedPosition position in positions)
        {
            if (!(await routes.OffsetsAsync(position.Partition, cancellationToken)).TryGet(out PartitionOffsets offsets, out Error unsure))
            {
                return unsure;
            }

            if (position.Next > offsets.HighWatermark)
            {
                return GroupDelivery.BeyondEnd(position.Partition.Partition, offsets.HighWatermark, position.Next);
            }
        }

        return default;
    }

    /// <summary>
    /// Returns the epoch for changing an empty group, which is newer than any past assignment. Shared groups use 0 so that their next poll
    /// is not fenced.
    /// </summary>
    private static int EpochOf(GroupImage group) => group.Type == GroupType.Shared ? 0 : group.Epoch;

    private static string? MemberOf(GroupImage group, TopicPartition partition) =>
        group.OwnerOf(partition) is { IsUnassigned: false } owner && group.TryGetMember(owner.Member, out MemberImage? member)
            ? member.Id.ToString()
            : null;

    /// <param name="Member">0 for a non-member committing to an empty group.</param>
    private readonly record struct Committer(GroupImage Group, int Member);
}
