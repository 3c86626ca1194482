namespace GoQueue.Server.Runtime;

/// <summary>What a node takes for the time. Both are the system's, but for a broker in somebody's test, where what messages wait for comes sooner.</summary>
/// <param name="Calls">Of connections, processes and the quorum.</param>
/// <param name="Messages">Of delays, leases, schedules, transactions and retention. Its time of day is the same.</param>
internal sealed record NodeClocks(TimeProvider Calls, TimeProvider Messages)
{
    public static readonly NodeClocks System = new(TimeProvider.System, TimeProvider.System);
}
