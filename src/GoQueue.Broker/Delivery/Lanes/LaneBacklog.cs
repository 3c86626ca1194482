using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Lanes;

/// <summary>
/// The in-memory backlog of one lane. The least-served fairness key goes next (P6), so keys get equal shares to within one message,
/// regardless of backlog size.
/// </summary>
internal sealed class LaneBacklog
{
    private readonly Dictionary<uint, Customer> customers = [];
    private readonly PriorityQueue<Customer, long> turns = new(); // one entry per key, by bytes served
    private long served; // bytes-served count of the last selected key, at selection

    /// <summary>The lane's first unscanned offset.</summary>
    public Offset Next { get; set; }

    /// <summary>Whether fairness keys were seen, which makes it worth scanning further for other keys.</summary>
    public bool IsShared { get; set; }

    public int Customers => customers.Count;

    public int Runs { get; private set; }

    public int Messages { get; private set; }

    public bool IsEmpty => Messages == 0;

    /// <summary>The lowest queued offset across all keys. The backlog must not be empty.</summary>
    public Offset Oldest => customers.Values.Min(static customer => customer.First);

    public void Add(uint key, in FoundRun run)
    {
        if (!customers.TryGetValue(key, out Customer? customer))
        {
            customers.Add(key, customer = new Customer(key, served));
            turns.Enqueue(customer, served);
        }

        customer.Add(run);
        Runs++;
        Messages += run.Count;
    }

    /// <summary>Dequeues the next messages, or just one if several keys are waiting.</summary>
    public FoundRun Take(int most, long bytes) => Take(turns.Dequeue(), customers.Count > 1 ? 1 : most, bytes);

    /// <summary>Dequeues the oldest message across all keys.</summary>
    public FoundRun TakeOldest()
    {
        Customer oldest = customers.Values.MinBy(static customer => customer.First)!;
        turns.Remove(oldest, out _, out _);
        return Take(oldest, 1, 1);
    }

    /// <summary>Drops messages below the position.</summary>
    public void PassTo(Offset position)
    {
        Next = Offset.Max(Next, position);
        if (IsEmpty || Oldest >= position)
        {
            return;
        }

        foreach (Customer customer in customers.Values.ToArray())
        {
            Runs -= customer.Runs;
            Messages -= customer.PassTo(position);
            Runs += customer.Runs;
            if (customer.Runs == 0)
            {
                customers.Remove(customer.Key);
                turns.Remove(customer, out _, out _);
            }
        }
    }

    private FoundRun Take(Customer customer, int most, long bytes)
    {
        Runs -= customer.Runs;
        FoundRun taken = customer.Take(most, bytes);
        Runs += customer.Runs;
        Messages -= taken.Count;
        served = Math.Max(served, customer.Served);
        if (customer.Runs > 0)
        {
            turns.Enqueue(customer, customer.Served);
        }
        else
        {
            customers.Remove(customer.Key);
        }

        return taken;
    }
}
