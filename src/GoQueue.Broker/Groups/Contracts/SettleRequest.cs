using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Broker.Groups;

/// <param name="Receipts">At most 10,000 receipts, in request order. Null entries, which failed to parse, get UnknownReceipt.</param>
/// <param name="Delay">
/// For Return, the redelivery delay; null uses the topic's backoff. For Extend, the new lease duration; zero releases the messages.
/// </param>
/// <param name="Reason">For Return and Reject, the reason stored with the dead-lettered message, truncated to 1,000 characters.</param>
public sealed record SettleRequest(
    string Group,
    Settlement Settlement,
    IReadOnlyList<Receipt?> Receipts,
    TimeSpan? Delay = null,
    string? Reason = null
)
{
    public const int MaxProgressLength = 256;

    public static readonly Error NeedsHistory = new(
        ErrorCode.InvalidArgument,
        "a result needs a topic with a job history: set jobHistoryMs"
    );

    /// <summary>For Extend, what operators see as the progress of the jobs. Truncated; null keeps the last text.</summary>
    public string? Progress { get; init; }

    /// <summary>For the acknowledgement of one message, the job's result.</summary>
    public string? Result { get; init; }

    /// <summary>If set, the settlement takes effect when this transaction commits. The messages stay leased until then.</summary>
    public ProducerIdentity? Transaction { get; init; }

    /// <summary>
    /// Whether a poll waits for this request. An unavailable partition then fails without waiting for a leader, so that the consumer
    /// continues with the other partitions.
    /// </summary>
    public bool PrecedesPoll { get; init; }

    /// <summary>Whether an acknowledgement may wait briefly for the commit of the next write. Requires format level 4.</summary>
    public bool MayShareCommit { get; init; }

    /// <summary>
    /// Whether receipts of single messages stay usable after their leases have ended, as in SQS. Applies only to the group of an SQS queue.
    /// </summary>
    public bool AcceptsLateReceipts { get; init; }

    /// <summary>Whether a discard job sends the request. Otherwise only a transaction can mark a dead letter as redriven.</summary>
    public bool IsDiscard { get; init; }

    /// <summary>
    /// Builds the request that releases messages that no consumer has started. From format level 2 on, it undoes the delivery.
    /// </summary>
    public static SettleRequest ToWithdraw(string group, IReadOnlyList<Receipt?> receipts, byte formatLevel) =>
        formatLevel >= FeatureLevel.Withdrawals
            ? new(group, Settlement.Withdraw, receipts)
            : new(group, Settlement.Extend, receipts, TimeSpan.Zero);
}
