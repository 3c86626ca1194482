using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Slices">Whole record batches as stored; they may hold more than what is leased, which the reader drops.</param>
/// <param name="Leases">What is leased, in offset order.</param>
/// <param name="ExpiresAt">The lease expiry, by the server's clock.</param>
public sealed record PolledPartition(
    string Topic,
    TopicPartition Partition,
    IReadOnlyList<BufferSlice> Slices,
    IReadOnlyList<LeasedRange> Leases,
    UnixMillis ExpiresAt
)
{
    public Receipt ReceiptOf(LeasedRange lease) => new(Partition, lease.First, lease.Count, lease.Delivery);
}
