using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>The consumer group API. Any node serves it and forwards to coordinators and partition leaders as needed.</summary>
public interface IGroupRequests
{
    /// <summary>
    /// Leases messages, long-polling up to the request's wait time. The first poll creates a shared group. The caller disposes the result.
    /// Errors: InvalidGroupName, UnknownTopic, FencedMember, UnknownMember, Overloaded.
    /// </summary>
    ValueTask<Result<PollResult>> PollAsync(PollRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Acknowledges, returns, rejects or extends leased messages, with one outcome per receipt, in order. An acknowledgement succeeds once
    /// it is replicated and flushed as the topic requires. The message is then never redelivered to the group.
    /// </summary>
    ValueTask<Result<IReadOnlyList<SettleOutcome>>> SettleAsync(SettleRequest request, CancellationToken cancellationToken);

    /// <summary>Errors: InvalidGroupName, UnknownTopic, GroupTypeMismatch, DuplicateInstance, Overloaded.</summary>
    ValueTask<Result<Membership>> JoinAsync(JoinRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Keeps a member alive, reports its owned partitions and returns its assignment. Errors: UnknownGroup, UnknownMember, FencedMember.
    /// </summary>
    ValueTask<Result<HeartbeatResult>> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Handles a rebalance step in a group with client-side assignment. Counts as a heartbeat and waits briefly for the other members.
    /// Errors: UnknownGroup, UnknownMember, FencedMember, GroupTypeMismatch, MessageTooLarge.
    /// </summary>
    ValueTask<Result<AssignmentRoundResponse>> StepAsync(
        string group,
        string member,
        RoundStep roundStep,
        CancellationToken cancellationToken
    );

    /// <summary>Leaves a group; returns None on success. Errors: UnknownGroup, UnknownMember.</summary>
    ValueTask<Error> LeaveAsync(string group, string member, CancellationToken cancellationToken);

    /// <summary>Like <see cref="LeaveAsync"/>, but a static member does not keep its partitions for a successor.</summary>
    ValueTask<Error> RemoveMemberAsync(string group, string member, CancellationToken cancellationToken);

    /// <summary>
    /// Commits offsets. Returns None on success, otherwise the first error: UnknownGroup, FencedMember, OffsetOutOfRange (beyond the end),
    /// UnknownPartition.
    /// </summary>
    ValueTask<Error> CommitAsync(CommitRequest request, CancellationToken cancellationToken);

    /// <summary>Lists the groups in ordinal name order.</summary>
    ValueTask<Result<IReadOnlyList<GroupSummary>>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Errors: UnknownGroup.</summary>
    ValueTask<Result<GroupDescription>> DescribeAsync(string group, CancellationToken cancellationToken);

    /// <summary>Describes a group without its offsets, so no partition leader is queried. Errors: UnknownGroup.</summary>
    ValueTask<Result<GroupDescription>> DescribeMembersAsync(string group, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the committed offsets in request order, with None where the group has none. Errors: UnknownGroup, and those of the partition
    /// leaders.
    /// </summary>
    ValueTask<Result<IReadOnlyList<CommittedPosition>>> PositionsAsync(
        string group,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Returns a group's offsets and lag in one topic. An unknown group is treated as being at the start. Errors: InvalidGroupName,
    /// UnknownTopic.
    /// </summary>
    ValueTask<Result<IReadOnlyList<GroupPartition>>> DescribeAsync(string group, string topic, CancellationToken cancellationToken);

    /// <summary>Counts the retained messages below an offset. Excludes state records, which also use offsets.</summary>
    ValueTask<Result<long>> CountMessagesAsync(TopicPartition partition, Offset before, CancellationToken cancellationToken);

    /// <summary>Returns a group's delivery state for an offset range. Errors: UnknownGroup, and those of the partition leader.</summary>
    ValueTask<Result<GroupMessages>> DescribeMessagesAsync(
        string group,
        TopicPartition partition,
        Offset from,
        Offset upTo,
        CancellationToken cancellationToken
    );

    /// <summary>Returns the backlog per priority, by partition and group. Errors: UnknownTopic, UnknownGroup.</summary>
    /// <param name="topic">Null selects all topics except dead-letter topics.</param>
    /// <param name="group">Null for all.</param>
    ValueTask<Result<IReadOnlyList<LaneStatistics>>> DescribeLanesAsync(string? topic, string? group, CancellationToken cancellationToken);

    /// <summary>Deletes a group; returns None on success. Errors: UnknownGroup, GroupNotEmpty.</summary>
    ValueTask<Error> DeleteAsync(string group, CancellationToken cancellationToken);

    /// <summary>Deletes a group only in a state that the predicate accepts. Any other state counts as UnknownGroup.</summary>
    ValueTask<Error> DeleteIfAsync(string group, Predicate<GroupImage> isMeant, CancellationToken cancellationToken);

    /// <summary>
    /// Resets a group's offsets in one topic, or performs a dry run. Errors: UnknownGroup, UnknownTopic, GroupNotEmpty, OffsetOutOfRange.
    /// </summary>
    ValueTask<Result<IReadOnlyList<PositionChange>>> ResetOffsetsAsync(ResetOffsetsRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Pauses or resumes delivery. Leased messages can still be settled while paused. Returns None on success. Errors: UnknownGroup.
    /// </summary>
    ValueTask<Error> PauseAsync(string group, bool isPaused, CancellationToken cancellationToken);
}
