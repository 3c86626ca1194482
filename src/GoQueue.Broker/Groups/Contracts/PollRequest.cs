using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <param name="Topics">At least one topic. Null for a member, which reads its assignment.</param>
/// <param name="MaxMessages">1 to 10,000.</param>
/// <param name="MaxBytes">The size limit for the returned batches. The first message is always returned.</param>
/// <param name="MaxWait">The long-poll time; zero returns immediately.</param>
/// <param name="Visibility">The lease duration; null uses the topic's setting.</param>
public sealed record PollRequest(
    string Group,
    IReadOnlyList<string>? Topics,
    int MaxMessages,
    int MaxBytes,
    TimeSpan MaxWait,
    TimeSpan? Visibility
)
{
    /// <summary>The start position to use if this poll creates the group.</summary>
    public GroupStart Start { get; init; } = GroupStart.Earliest;

    /// <summary>If set, the poll fails with UnknownGroup once this group is deleted, instead of creating a new one.</summary>
    public GroupId? ExistingGroup { get; init; }

    /// <summary>The ordering mode. Null means unordered for a new group and accepts an existing group's mode.</summary>
    public GroupOrder? Order { get; init; }

    /// <summary>Restricts the poll to these partitions; null allows all that the caller may read.</summary>
    public IReadOnlyCollection<TopicPartition>? Partitions { get; init; }

    /// <summary>Selects the topics that match a pattern but must not be read; null for none.</summary>
    public Func<string, bool>? SkipsTopic { get; init; }

    /// <summary>The caller's chosen name or its address, used for the in-flight limit and shown to operators.</summary>
    public string Consumer { get; init; } = string.Empty;

    /// <summary>
    /// Set by a member whose last poll got no response. Its leased messages are redelivered, so that no commit skips messages
    /// that never arrived.
    /// </summary>
    public bool IsResumed { get; init; }

    /// <summary>
    /// For an exclusive member, the token from the last poll response, or null if not sent. Leased messages that never arrived are
    /// redelivered, so that no commit skips them.
    /// </summary>
    public ReceivedDeliveries? Received { get; init; }

    /// <summary>
    /// Whether the poll may lease dead letters as their internal group. Redrive jobs do, and so do .NET clients that predate those jobs.
    /// </summary>
    public bool MayRedrive { get; init; }

    /// <summary>The number of messages that the same request has just acknowledged.</summary>
    public long Acknowledged { get; init; }

    /// <summary>The time that the same request has spent on its acknowledgements.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>In an SQS queue, a retry with the same id gets the same leases with a new timeout. 0 for none.</summary>
    public long AttemptId { get; init; }

    /// <summary>The member's identity; null for a caller that has not joined.</summary>
    public MemberIdentity? Member { get; init; }
}
