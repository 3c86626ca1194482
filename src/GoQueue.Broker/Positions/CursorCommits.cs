using GoQueue.Broker.Groups;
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
internal sealed class CursorCommits(IGroupRequests groups, IMetadataLog metadata)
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

    /// <summary>Returns the offsets in all partitions in which the group has one.</summary>
    public async ValueTask<Result<FetchedOffset[]>> FetchAllAsync(string group, CancellationToken cancellationToken)
    {
        if (!(await groups.DescribeAsync(group, cancellationToken)).TryGet(out GroupDescription? described, out Error error))
        {
            return error;
        }

        // The broker, not the client, decides where a shared group starts.
        bool isShared = described.Type == GroupType.Shared;
        return described
            .Partitions.Select(one => new FetchedOffset(
                new StoredOffset(one.Partition, one.Committed.IsNone && isShared ? one.Start : one.Done),
                one.IsUndecided
            ))
            .Where(static offset => !offset.Committed.Offset.IsNone)
            .ToArray();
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
