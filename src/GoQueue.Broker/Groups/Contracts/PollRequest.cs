using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <param name="Topics">At least one. Of a member: null, because its assignment says what it reads.</param>
/// <param name="MaxMessages">1 to 10,000.</param>
/// <param name="MaxBytes">Bound on the batches that hold the messages; the first message always comes.</param>
/// <param name="MaxWait">How long to wait while there is nothing; zero answers at once.</param>
/// <param name="Visibility">How long the messages are leased; null: as the topic says.</param>
public sealed record PollRequest(string Group, IReadOnlyList<string>? Topics, int MaxMessages, int MaxBytes, TimeSpan MaxWait, TimeSpan? Visibility)
{
    /// <summary>Where a group that this poll makes begins.</summary>
    public GroupStart Start { get; init; } = GroupStart.Earliest;

    /// <summary>Of a group that this poll makes; null for none, and in an existing group for what it has.</summary>
    public GroupOrder? Order { get; init; }

    /// <summary>Only these of what the caller may read; null for all.</summary>
    public IReadOnlyCollection<TopicPartition>? Partitions { get; init; }

    /// <summary>Who asks, for the bound on leased messages and for operators: a name the caller gave itself, or its address.</summary>
    public string Consumer { get; init; } = string.Empty;

    /// <summary>Of a member of an exclusive group whose last poll brought no answer: what it has leased is delivered again, so that no commit passes over what never arrived.</summary>
    public bool IsResumed { get; init; }

    /// <summary>
    /// Of a member of an exclusive group, as the last answer said it: what it has leased and never got is delivered again, so that no commit passes over it. Null when the member does
    /// not tell.
    /// </summary>
    public ReceivedDeliveries? Received { get; init; }

    /// <summary>Of a member; null for a caller that never joined.</summary>
    public MemberIdentity? Member { get; init; }
}
