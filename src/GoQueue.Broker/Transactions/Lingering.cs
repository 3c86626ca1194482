namespace GoQueue.Broker.Transactions;

/// <summary>
/// When small transactions wait for each other. Each takes three replicated rounds, and a round costs nearly the same for one transaction as for twenty. Where processors are idle that does no harm. Where they
/// are not, fewer and larger rounds get every transaction through sooner (docs/adr/0024).
/// </summary>
internal static class Lingering
{
    /// <summary>Batches wait so long at a partition, unless something else is written there.</summary>
    public static readonly TimeSpan OfBatches = TimeSpan.FromMilliseconds(5);

    /// <summary>Between two commands of the metadata log, unless <see cref="EnoughDecisions"/> are there sooner.</summary>
    public static readonly TimeSpan OfDecisions = TimeSpan.FromMilliseconds(12);

    /// <summary>Fewer transactions side by side have nothing to share.</summary>
    private const int MinTransactions = 4;

    /// <summary>So many are worth a round already.</summary>
    private const int MaxTransactions = 250;

    /// <param name="transactions">Open in the partition, or changed by the last command.</param>
    /// <param name="isMachineBusy">Of <see cref="BrokerEnvironment.IsMachineBusy"/>.</param>
    public static bool Pays(int transactions, Func<bool> isMachineBusy) => transactions is >= MinTransactions and <= MaxTransactions && isMachineBusy();

    /// <summary>Half of the clients are decided while the other half writes, so the processors have work during the flushes of either.</summary>
    /// <param name="transactions">Open in the cluster, or about to be.</param>
    public static int EnoughDecisions(int transactions) => transactions / 2;
}
