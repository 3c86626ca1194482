using GoQueue.Broker.Maintenance;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Tracks partitions whose leader recently failed to respond. Polls skip them briefly so that other partitions are not delayed.
/// </summary>
internal sealed class UnresponsivePartitions(TimeProvider time)
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(500);

    private readonly PrunedMap<TopicPartition, long> since = new((_, at) => time.GetElapsedTime(at) >= Backoff);

    public void Add(TopicPartition partition) => since.Set(partition, time.GetTimestamp());

    public bool Contains(TopicPartition partition) => since.TryGetValue(partition, out long at) && time.GetElapsedTime(at) < Backoff;
}
