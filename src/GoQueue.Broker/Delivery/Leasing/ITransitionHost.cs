using GoQueue.Broker.Groups;
using GoQueue.Broker.Policies;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>What <see cref="MessageTransitions"/> needs from its delivery. It calls every member under the gate.</summary>
internal interface ITransitionHost
{
    DeliveryPolicy Policy { get; }

    Offset LogStart { get; }

    /// <summary>Retention has decided to delete the messages below this offset. The log start follows after the replicas agree.</summary>
    Offset RetainedFrom => LogStart;

    /// <summary>Wakes waiting polls.</summary>
    void Wake();

    /// <summary>Counts an accepted receipt, and returns the permits of messages that the consumer has not started.</summary>
    void OnSettled(in MessageRun run, string consumer, Settlement settlement, TimeSpan now);

    /// <summary>Counts an expiry. Returns the new history, and whether the consumer's leases on other nodes can make it a suspect.</summary>
    (DeliveryAttempts History, bool MayBeSuspect) OnExpired(Lease lease, TimeSpan now);

    /// <param name="leased">The messages whose leases the commit has ended.</param>
    void OnCommitted(Offset next, IReadOnlyList<MessageRun> leased);
}
