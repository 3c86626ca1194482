namespace GoQueue.Server.Runtime;

/// <summary>The clocks of a node. Both are the system clock, except in a test broker, where message timers can be advanced.</summary>
/// <param name="Calls">The clock for connections, processes and the quorum.</param>
/// <param name="Messages">
/// The clock for delays, leases, schedules, transactions and retention. Both clocks report the same wall time.
/// </param>
internal sealed record NodeClocks(TimeProvider Calls, TimeProvider Messages)
{
    private static readonly CoalescingTimeProvider Punctual = new(mayFireEarly: false);

    public static readonly NodeClocks System = new(Punctual, Punctual) { EarlyTimers = new CoalescingTimeProvider(mayFireEarly: true) };

    /// <summary>The timers of polling loops; null if a test controls the clocks.</summary>
    public TimeProvider? EarlyTimers { get; private init; }
}
