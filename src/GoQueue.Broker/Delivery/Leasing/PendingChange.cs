using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions.Operations;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>The states of messages in transition.</summary>
[Flags]
internal enum ChangeKinds
{
    None = 0,

    /// <summary>The record that settles the messages is in flight.</summary>
    Acknowledging = 1,

    /// <summary>The record of a failure or snooze is in flight.</summary>
    Failing = 2,

    /// <summary>The messages are being copied to the dead-letter topic, or discarded.</summary>
    DeadLettering = 4,

    /// <summary>The end of a transaction decides.</summary>
    InTransaction = 8,

    /// <summary>The messages were extended or released, and the change of their durable leases is in flight.</summary>
    Renewing = 16,

    /// <summary>An action or a late receipt keeps polls away. The messages stay where they are.</summary>
    Claimed = 32,

    /// <summary>The cursor may not have the final state of the messages yet.</summary>
    Appending = Acknowledging | Failing | DeadLettering | Renewing,
}

/// <summary>An entry of <see cref="PendingChanges"/>.</summary>
/// <param name="runs">Sorted and disjoint.</param>
internal sealed class PendingChange(ChangeKinds kind, List<MessageRun> runs)
{
    /// <summary>None after the end.</summary>
    public ChangeKinds Kind { get; set; } = kind;

    public List<MessageRun> Runs => runs;

    /// <summary>The receipts of the request that began the change.</summary>
    public IReadOnlyList<Receipt> Receipts { get; init; } = [];

    public string? Reason { get; init; }

    /// <summary>How long the messages wait if they return to the queue.</summary>
    public TimeSpan Backoff { get; set; }

    /// <summary>Set for an offset commit.</summary>
    public PositionOperation? Position { get; init; }

    /// <summary>The transactions that must end before the change does.</summary>
    public ProducerIdentity[] Transactions { get; set; } = [];

    /// <summary>Whether the appends have finished, so that the partition state either has the transactions or never will.</summary>
    public bool IsStored { get; set; }

    /// <summary>Set when a transaction dead-letters the messages. Called after its commit.</summary>
    public Action? DeadLettered { get; set; }

    /// <summary>Exists only for a waiter.</summary>
    public TaskCompletionSource? Signal { get; set; }

    public LinkedListNode<PendingChange> Node => field ??= new(this);
}
