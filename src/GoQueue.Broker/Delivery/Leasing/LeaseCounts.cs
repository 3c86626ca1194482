using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Counts a group's leased messages in one partition, and reports each consumer's changes. The caller provides locking.</summary>
internal sealed class LeaseCounts
{
    private readonly int[] byLane = new int[5];

    public int Total { get; private set; }

    /// <summary>The messages whose leases have passed to open transactions. They keep their permits.</summary>
    public int InTransactions { get; set; }

    /// <summary>Called with each change in a consumer's leased message count.</summary>
    public Action<string, int>? Counted { get; set; }

    /// <summary>Like <see cref="Counted"/>, for suspected poison messages.</summary>
    public Action<string, int>? SuspectsCounted { get; set; }

    public int In(PriorityLane lane) => byLane[(int)lane];

    public void Add(Lease lease, int change)
    {
        Total += change;
        byLane[(int)lease.History.Lane] += change;
        Invariant.Check(byLane[(int)lease.History.Lane] >= 0, "a lease ends at most once", Total, change);
        Report(lease, change);
    }

    /// <summary>Starts reporting changes, beginning with the existing leases.</summary>
    public void Start(Action<string, int> counted, IEnumerable<Lease> leases)
    {
        Counted = counted;
        foreach (Lease lease in leases)
        {
            counted(lease.Consumer, lease.Count);
        }
    }

    /// <summary>Reports the end of the existing leases, and stops reporting.</summary>
    public void Abandon(IEnumerable<Lease> leases)
    {
        foreach (Lease lease in leases)
        {
            Report(lease, -lease.Count);
        }

        Counted = null;
        SuspectsCounted = null;
    }

    private void Report(Lease lease, int change)
    {
        Counted?.Invoke(lease.Consumer, change);
        if (lease.History.IsSuspect)
        {
            SuspectsCounted?.Invoke(lease.Consumer, change);
        }
    }
}
