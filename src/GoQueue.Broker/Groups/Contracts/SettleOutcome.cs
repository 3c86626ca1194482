using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Error">
/// None on success. Errors: UnknownReceipt, LeaseExpired, and those of a publish (NotLeader, DiskFull, OutcomeUnknown, ...).
/// </param>
/// <param name="LeaseExpiresAt">The new expiry after an extension.</param>
public readonly record struct SettleOutcome(Error Error, UnixMillis LeaseExpiresAt)
{
    /// <summary>
    /// The messages of the receipt that an operator has cancelled, or null. The consumer should stop them. Any settlement ends them.
    /// </summary>
    public IReadOnlyList<Offset>? Cancelled { get; init; }
}
