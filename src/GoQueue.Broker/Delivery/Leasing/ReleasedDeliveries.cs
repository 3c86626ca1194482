namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>The most recent ids that other nodes have released, so that a release may overtake its lease request. Thread-safe.</summary>
internal sealed class ReleasedDeliveries
{
    private const int Capacity = 16_384;

    private readonly Lock gate = new();
    private readonly HashSet<long> ids = [];
    private readonly Queue<long> inOrder = new();

    public bool Contains(long delivery)
    {
        lock (gate)
        {
            return ids.Contains(delivery);
        }
    }

    public void Add(IEnumerable<long> deliveries)
    {
        lock (gate)
        {
            foreach (long delivery in deliveries.Where(ids.Add))
            {
                inOrder.Enqueue(delivery);
            }

            while (inOrder.Count > Capacity)
            {
                ids.Remove(inOrder.Dequeue());
            }
        }
    }
}
