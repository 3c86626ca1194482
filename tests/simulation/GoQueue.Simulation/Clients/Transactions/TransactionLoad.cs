namespace GoQueue.Simulation.Clients.Transactions;

/// <summary>The transactional producers of a run. The value is their number.</summary>
internal enum TransactionLoad
{
    None = 0,

    /// <summary>Too few concurrent transactions for lingering.</summary>
    Few = 2,

    /// <summary>Enough concurrent transactions for lingering, on machines with busy CPUs.</summary>
    Many = 24,
}
