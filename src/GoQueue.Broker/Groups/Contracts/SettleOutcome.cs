using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Error">None when it holds. Codes: UnknownReceipt, LeaseExpired, and those of a publish (NotLeader, DiskFull, OutcomeUnknown, ...).</param>
/// <param name="LeaseExpiresAt">After an extension.</param>
public readonly record struct SettleOutcome(Error Error, UnixMillis LeaseExpiresAt);
