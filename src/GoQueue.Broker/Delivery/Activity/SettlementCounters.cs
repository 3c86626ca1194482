using GoQueue.Broker.Groups;

namespace GoQueue.Broker.Delivery.Activity;

/// <summary>Counts the settled messages of a consumer, or of a group in one topic. Lock-free.</summary>
internal sealed class SettlementCounters
{
    private long acknowledged;
    private long committed;
    private long failed;
    private long deadLettered;
    private long deliveries;
    private long expiries;

    public long Deliveries => Volatile.Read(ref deliveries);

    public long Expiries => Volatile.Read(ref expiries);

    public SettlementTotals Totals =>
        new(Volatile.Read(ref acknowledged), Volatile.Read(ref committed), Volatile.Read(ref failed), Volatile.Read(ref deadLettered));

    public void Settled(Settlement settlement, int messages)
    {
        if (settlement == Settlement.Acknowledge)
        {
            Interlocked.Add(ref acknowledged, messages);
        }
        else if (settlement is Settlement.Return or Settlement.Reject)
        {
            Interlocked.Add(ref failed, messages);
        }
    }

    public void Delivered(int messages) => Interlocked.Add(ref deliveries, messages);

    public void Expired(int messages)
    {
        Interlocked.Add(ref expiries, messages);
        Interlocked.Add(ref failed, messages);
    }

    public void Committed(long messages) => Interlocked.Add(ref committed, messages);

    public void DeadLettered(int messages) => Interlocked.Add(ref deadLettered, messages);
}

/// <summary>Message counts since the node began counting.</summary>
/// <param name="Committed">Messages that the committed offset has passed.</param>
internal readonly record struct SettlementTotals(long Acknowledged, long Committed, long Failed, long DeadLettered);
