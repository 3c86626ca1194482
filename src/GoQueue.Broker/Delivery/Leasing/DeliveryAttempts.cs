using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Leasing;

/// <param name="Deliveries">The delivery count known to this leader; never less than the failure count.</param>
/// <param name="Failures">The number of nacks and lease expiries. Survives a leader change.</param>
internal readonly record struct DeliveryAttempts(int Deliveries, int Failures)
{
    /// <summary>
    /// A flag added to the failure count when a transactional rejection commits. Such messages are never redelivered, and dead-lettering is
    /// retried until it succeeds.
    /// </summary>
    public const int Rejection = 1 << 30;

    public bool IsRejected => Failures >= Rejection;

    /// <summary>The failure count without the rejection flag.</summary>
    public int FailureCount => IsRejected ? Failures - Rejection : Failures;

    /// <summary>The priority lane of the delivery. A run never spans lanes.</summary>
    public PriorityLane Lane { get; init; }

    /// <summary>Whether the next attempt is the last and must be isolated; see <see cref="PoisonIsolation"/>.</summary>
    public bool IsSuspect { get; init; }

    public DeliveryAttempts Delivered() => this with { Deliveries = Deliveries + 1 };

    /// <summary>Undoes <see cref="Delivered"/>.</summary>
    public DeliveryAttempts Withdrawn() => this with { Deliveries = Deliveries - 1 };

    public DeliveryAttempts Failed() => this with { Failures = Failures + 1, IsSuspect = false };
}
