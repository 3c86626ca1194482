using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>Consumer groups: sharing the messages of topics between consumers. Any node answers; what another node coordinates or leads is asked there.</summary>
public interface IGroupRequests
{
    /// <summary>
    /// Leases messages to the caller, waiting up to the request's time for the first. The first poll makes a shared group. The caller disposes the result.
    /// Codes: InvalidGroupName, UnknownTopic, FencedMember, UnknownMember, Overloaded.
    /// </summary>
    ValueTask<Result<PollResult>> PollAsync(PollRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Acknowledges, returns, rejects or extends leased messages; one outcome for each receipt, in order. An acknowledgement is answered when it is
    /// replicated and flushed as the topic says; after that the message is never delivered to the group again.
    /// </summary>
    ValueTask<Result<IReadOnlyList<SettleOutcome>>> SettleAsync(SettleRequest request, CancellationToken cancellationToken);

    /// <summary>Codes: InvalidGroupName, UnknownTopic, GroupTypeMismatch, DuplicateInstance, Overloaded.</summary>
    ValueTask<Result<Membership>> JoinAsync(JoinRequest request, CancellationToken cancellationToken);

    /// <summary>Keeps a member alive, confirms what it holds and tells what it is to have. Codes: UnknownGroup, UnknownMember, FencedMember.</summary>
    ValueTask<Result<HeartbeatResult>> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Keeps a member alive where members assign, and takes what it says to the others; waits for them for a moment. Codes: UnknownGroup, UnknownMember, FencedMember, GroupTypeMismatch, MessageTooLarge.
    /// </summary>
    ValueTask<Result<RoundNews>> StepAsync(string group, string member, RoundStep roundStep, CancellationToken cancellationToken);

    /// <summary>None when done. Codes: UnknownGroup, UnknownMember.</summary>
    ValueTask<Error> LeaveAsync(string group, string member, CancellationToken cancellationToken);

    /// <summary>Moves the committed positions of a group. None when all were taken, else the first refusal. Codes: UnknownGroup, FencedMember, OffsetOutOfRange (beyond the end), UnknownPartition.</summary>
    ValueTask<Error> CommitAsync(CommitRequest request, CancellationToken cancellationToken);

    /// <summary>In ordinal order of their names.</summary>
    ValueTask<Result<IReadOnlyList<GroupSummary>>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Codes: UnknownGroup.</summary>
    ValueTask<Result<GroupDescription>> DescribeAsync(string group, CancellationToken cancellationToken);

    /// <summary>Where a group stands in these partitions, in their order; no offset where it has not read. Codes: UnknownGroup, and those of asking a partition.</summary>
    ValueTask<Result<IReadOnlyList<CommittedPosition>>> PositionsAsync(string group, IReadOnlyList<TopicPartition> partitions, CancellationToken cancellationToken);

    /// <summary>Where a group stands in one topic. One that there is not stands at the start. Codes: InvalidGroupName, UnknownTopic.</summary>
    ValueTask<Result<IReadOnlyList<GroupPartition>>> DescribeAsync(string group, string topic, CancellationToken cancellationToken);

    /// <summary>How many messages a partition keeps before an offset: the broker's own records, which take offsets too, do not count.</summary>
    ValueTask<Result<long>> CountMessagesAsync(TopicPartition partition, Offset before, CancellationToken cancellationToken);

    /// <summary>What a group has done with the messages from an offset up to another. Codes: UnknownGroup, and those of the partition's leader.</summary>
    ValueTask<Result<GroupMessages>> DescribeMessagesAsync(string group, TopicPartition partition, Offset from, Offset upTo, CancellationToken cancellationToken);

    /// <summary>What waits of each priority, by partition and group. Codes: UnknownTopic, UnknownGroup.</summary>
    /// <param name="topic">Null for all but dead letters.</param>
    /// <param name="group">Null for all.</param>
    ValueTask<Result<IReadOnlyList<LaneStatistics>>> DescribeLanesAsync(string? topic, string? group, CancellationToken cancellationToken);

    /// <summary>None when done. Codes: UnknownGroup, GroupNotEmpty.</summary>
    ValueTask<Error> DeleteAsync(string group, CancellationToken cancellationToken);

    /// <summary>Moves a group's position in one topic, or only says what it would do. Codes: UnknownGroup, UnknownTopic, GroupNotEmpty, OffsetOutOfRange.</summary>
    ValueTask<Result<IReadOnlyList<PositionChange>>> ResetOffsetsAsync(ResetOffsetsRequest request, CancellationToken cancellationToken);

    /// <summary>A paused group gets no messages; what is leased can still be settled. None when done. Codes: UnknownGroup.</summary>
    ValueTask<Error> PauseAsync(string group, bool isPaused, CancellationToken cancellationToken);
}
