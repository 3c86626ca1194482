using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Slices">Whole record batches as stored; they may hold more than what is leased, which the reader drops.</param>
/// <param name="Leases">What is leased, in offset order.</param>
/// <param name="ExpiresAt">Server's clock: when the messages go to somebody else.</param>
public sealed record PolledPartition(string Topic, TopicPartition Partition, IReadOnlyList<BufferSlice> Slices, IReadOnlyList<LeasedRange> Leases, UnixMillis ExpiresAt);
