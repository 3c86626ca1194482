using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Finds the start that a log would have by age and size alone. Use it only on the partition loop.</summary>
internal readonly struct LogExpiry(PartitionLog log, PartitionFold fold)
{
    public Offset Find(long retentionMillis, TopicSettings topic, in ReplicaStatus status, UnixMillis now) =>
        Offset.Max(
            UnlessFirstLocal(log.FindExpired(retentionMillis, topic.RetentionBytes, status.HighWatermark, now)),
            FindInStore(retentionMillis, topic, status, now)
        );

    public Offset FindInStore(long retentionMillis, TopicSettings topic, in ReplicaStatus status, UnixMillis now) =>
        new TieredRetention(fold.Tier, fold.Manifest, retentionMillis, topic.RetentionBytes, now).FindExpired(status.Epoch);

    /// <summary>The log returns its first local offset if no segment has expired. Earlier offsets may be retained in the store.</summary>
    public Offset UnlessFirstLocal(Offset expiredEnd) => expiredEnd > log.StartOffset ? expiredEnd : log.FirstRetained;
}
