namespace GoQueue.Client.Transactions;

/// <summary>Tracks a transaction's partitions and decides whether to keep them registered for the next transaction. Thread-safe.</summary>
/// <param name="before">The partitions kept from the previous transaction.</param>
/// <param name="isSeries">Whether this transaction began immediately after the previous one.</param>
internal sealed class UsedPartitions(IReadOnlyCollection<PartitionName> before, bool isSeries)
{
    /// <summary>
    /// The maximum number of kept partitions. Each gets every transaction's marker, even if the transaction wrote nothing there.
    /// </summary>
    private const int MaxKept = 64;

    private readonly HashSet<PartitionName> used = [];

    public void Add(PartitionName partition)
    {
        lock (used)
        {
            used.Add(partition);
        }
    }

    public void Add(IReadOnlyList<DeliveryReport> stored)
    {
        lock (used)
        {
            foreach (DeliveryReport report in stored)
            {
                used.Add(new PartitionName(report.Topic, report.Partition));
            }
        }
    }

    /// <summary>Returns the partitions to keep for the next transaction; empty if keeping them is not worthwhile.</summary>
    public IReadOnlyCollection<PartitionName> Kept()
    {
        lock (used)
        {
            PartitionName[] all = [.. used.Union(before)];
            return isSeries && all.Length <= MaxKept && all.Length <= 2 * used.Count ? all : [];
        }
    }
}
