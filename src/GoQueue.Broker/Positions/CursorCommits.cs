using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Positions;

/// <summary>
/// Reads and commits offsets in the partitions, under the native rules. Commits take this path for shared groups, whose cursors also hold
/// acknowledgements, and for all groups below format level 2.
/// </summary>
internal sealed class CursorCommits(IGroupRequests groups, IMetadataLog metadata, IPartitionRoutes routes)
{
    /// <param name="member">Null for a client outside the group.</param>
    public async ValueTask<Error> CommitAsync(
        GroupImage group,
        MemberIdentity? member,
        OffsetCommit commit,
        CancellationToken cancellationToken
    )
    {
        CommittedPosition[] positions = [.. commit.Offsets.Select(static offset => new CommittedPosition(offset.Partition, offset.Offset))];
        if (member is null && commit.Transaction is null)
        {
            Error error = await RewindAsync(commit, cancellationToken);
            error =
                error.Code != ErrorCode.None
                    ? error
                    : await groups.CommitAsync(new CommitRequest(group.Name, null, positions), cancellationToken);
            return error.Code is ErrorCode.GroupNotEmpty or ErrorCode.FencedMember
                ? new Error(ErrorCode.UnknownMember, error.Detail)
                : error;
        }

        if (await CheckForwardAsync(group, positions, cancellationToken) is { Code: not ErrorCode.None } backward)
        {
            return backward;
        }

        foreach (
            IGrouping<MemberIdentity?, CommittedPosition> part in positions.GroupBy(position =>
                member ?? OwnerOf(group, position.Partition)
            )
        )
        {
            CommitRequest request = new(group.Name, part.Key, [.. part])
            {
                Transaction = commit.Transaction,
                ConfirmsOwner = commit.Transaction is not null,
            };
            if (await groups.CommitAsync(request, cancellationToken) is { Code: not ErrorCode.None } error)
            {
                return error;
            }
        }

        return default;
    }

    /// <summary>Returns the offsets in all partitions in which the group has one, and the unavailable partitions of its topics.</summary>
    public async ValueTask<Result<FetchedOffset[]>> FetchAllAsync(GroupImage group, CancellationToken cancellationToken)
    {
        if (!(await groups.DescribeAsync(group.Name, cancellationToken)).TryGet(out GroupDescription? described, out Error error))
        {
            return error;
        }

        // The broker, not the client, decides where a shared group starts.
        bool isShared = described.Type == GroupType.Shared;
        HashSet<TopicId> used =
        [
            .. group.Topics.Select(static topic => topic.Id),
            .. described
                .Partitions.Where(one => !one.Committed.IsNone || group.Declares(one.Topic))
                .Select(static one => one.Partition.Topic),
        ];
        return described
            .Partitions.Select(one =>
                one.Error.Code != ErrorCode.None
                    ? FetchedOffset.Unknown(one.Partition)
                    : new FetchedOffset(
                        new StoredOffset(one.Partition, one.Committed.IsNone && isShared ? one.Start : one.Done),
                        one.IsUndecided
                    )
            )
            .Where(offset => offset.IsUnknown ? used.Contains(offset.Committed.Partition.Topic) : !offset.Committed.Offset.IsNone)
            .ToArray();
    }

    /// <summary>Rejects the commit of a member or a transaction that the cursor would ignore, because it only moves forward.</summary>
    private async ValueTask<Error> CheckForwardAsync(GroupImage group, CommittedPosition[] positions, CancellationToken cancellationToken)
    {
        TopicPartition[] partitions = Array.ConvertAll(positions, static position => position.Partition);
        Result<IReadOnlyList<CommittedPosition>> now = await groups.PositionsAsync(group.Name, partitions, cancellationToken);
        foreach ((CommittedPosition lower, CommittedPosition cursor) in positions.Zip(now.IsOk ? now.Value : []))
        {
            if (lower.Next < cursor.Next && await CountAsync(lower) < await CountAsync(cursor))
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"group {group.Name} is at offset {cursor.Next} of partition {cursor.Partition.Partition}; reset it to move it back"
                );
            }
        }

        return now.Error;

        // Counts the messages before an offset, because the cursor also passes state records.
        async ValueTask<long?> CountAsync(CommittedPosition position)
        {
            PartitionOperation query = new UnsettledQuery(default, Offset.Max(position.Next, Offset.Zero)).ToOperation();
            using OperationReply reply = await routes.OperateAsync(position.Partition, query, cancellationToken);
            return reply.Error.Code == ErrorCode.None ? UnsettledQuery.ReadReply(reply.Body.Span) : null;
        }
    }

    /// <summary>A cursor commit only moves forward, so a lower offset is applied as a reset.</summary>
    private async ValueTask<Error> RewindAsync(OffsetCommit commit, CancellationToken cancellationToken)
    {
        TopicPartition[] partitions = [.. commit.Offsets.Select(static offset => offset.Partition)];
        if (
            !(await groups.PositionsAsync(commit.Group, partitions, cancellationToken)).TryGet(
                out IReadOnlyList<CommittedPosition>? now,
                out Error error
            )
        )
        {
            return error;
        }

        foreach (StoredOffset lower in commit.Offsets.Where((offset, i) => offset.Offset < now[i].Next))
        {
            if (!commit.MayReset())
            {
                return new Error(ErrorCode.PermissionDenied, $"rewinding group {commit.Group} requires the alter permission");
            }

            string name = metadata.Image.TryGetTopic(lower.Partition.Topic, out TopicImage? topic) ? topic.Name : string.Empty;
            ResetOffsetsRequest reset = new(commit.Group, name, new ResetTarget.ToOffset(lower.Offset), IsDryRun: false)
            {
                Partition = lower.Partition.Partition,
            };
            if ((await groups.ResetOffsetsAsync(reset, cancellationToken)).Error is { Code: not ErrorCode.None } failed)
            {
                return failed;
            }
        }

        return default;
    }

    private static MemberIdentity? OwnerOf(GroupImage group, TopicPartition partition) =>
        group.TryGetMember(group.OwnerOf(partition).Member, out MemberImage? owner)
            ? new MemberIdentity(owner.Id.ToString(), group.Epoch)
            : null;
}
