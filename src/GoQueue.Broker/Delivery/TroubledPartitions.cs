using GoQueue.Broker.Maintenance;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Tracks partitions whose leader recently failed to respond. Polls skip them briefly so that other partitions are not delayed.
/// </summary>
internal sealed class TroubledPartitions(TimeProvider time)
{
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(500);

    private readonly PrunedMap<TopicPartition, long> since = new((_, at) => time.GetElapsedTime(at) >= Rest);

    public void Add(TopicPartition partition) => since.Set(partition, time.GetTimestamp());

    public bool Contains(TopicPartition partition) => since.TryGetValue(partition, out long at) && time.GetElapsedTime(at) < Rest;
}
