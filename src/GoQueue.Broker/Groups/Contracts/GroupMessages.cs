using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>What a group has done with the messages of a stretch, as the leader of the partition sees it. Those that are named nowhere wait for their first delivery.</summary>
/// <param name="Start">Everything before it is done; none when the group has not read here.</param>
/// <param name="Known">Nothing is said of what lies behind it: ask again from there.</param>
/// <param name="Settled">Done out of order, in order of offsets.</param>
public sealed record GroupMessages(Offset Start, Offset Known, IReadOnlyList<OffsetRange> Settled, IReadOnlyList<MessagesInWork> InWork, IReadOnlyList<MessagesToRetry> ToRetry)
{
    public bool IsDone(Offset message) => message < Start || Settled.Any(range => message >= range.First && message < range.End);
}

/// <summary>Neighbouring messages that a consumer has leased.</summary>
/// <param name="Attempt">1 for the first delivery.</param>
/// <param name="MillisLeft">Until they go to somebody else; -1 for as long as the consumer has the partition.</param>
/// <param name="Delivery">Of the <see cref="Receipt"/> for them.</param>
public readonly record struct MessagesInWork(OffsetRange Range, int Attempt, string Consumer, long MillisLeft, long Delivery);

/// <summary>Neighbouring messages that have failed and are not done.</summary>
/// <param name="RetryAt">Not delivered again before.</param>
public readonly record struct MessagesToRetry(OffsetRange Range, int Failures, UnixMillis RetryAt);
