using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions.Operations;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>A settlement or offset commit whose transaction has not ended yet.</summary>
/// <param name="runs">The messages removed from their leases.</param>
/// <param name="position">Set for an offset commit.</param>
/// <param name="reason">The dead-letter reason, if this leader knows it.</param>
/// <param name="rest">The redelivery delay if the transaction aborts.</param>
internal sealed class Undecided(
    ProducerIdentity transaction,
    IReadOnlyList<MessageRun> runs,
    PositionOperation? position,
    string? reason,
    TimeSpan rest
)
{
    public ProducerIdentity Transaction => transaction;

    public IReadOnlyList<MessageRun> Runs => runs;

    public PositionOperation? Position => position;

    public string? Reason => reason;

    public TimeSpan Backoff => rest;

    /// <summary>Set when the transaction dead-letters the messages instead of acknowledging them. Called after the commit.</summary>
    public Action? DeadLettered { get; init; }

    /// <summary>Whether the append has finished, so that the partition state either includes it or never will.</summary>
    public bool IsStored { get; set; }
}
