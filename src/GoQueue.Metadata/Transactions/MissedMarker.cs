using GoQueue.Core;

namespace GoQueue.Metadata.Transactions;

/// <summary>
/// A transaction marker that a partition missed because its topic was soft-deleted. It is written when the topic is restored.
/// </summary>
/// <param name="Markers">
/// The producer id and epoch of the markers in the other partitions. The epoch is one above the transaction's.
/// </param>
/// <param name="KeepsSequence">True if the producer does not restart its sequence numbers at 0.</param>
public readonly record struct MissedMarker(TopicPartition Partition, TransactionId Markers, bool IsCommit, bool KeepsSequence)
    : IComparable<MissedMarker>
{
    /// <summary>Sorts by partition and producer, then in the order in which the transactions ended.</summary>
    public int CompareTo(MissedMarker other)
    {
        int order = Partition.CompareTo(other.Partition);
        order = order != 0 ? order : Markers.Producer.CompareTo(other.Markers.Producer);
        return order != 0 ? order : Markers.Epoch.CompareTo(other.Markers.Epoch);
    }

    internal static IEnumerable<MissedMarker> Of(TransactionImage ending, Func<TopicId, bool> isMissed) =>
        ending
            .Partitions.Where(partition => isMissed(partition.Topic))
            .Select(partition => new MissedMarker(
                partition,
                new TransactionId(ending.ProducerId, ending.Epoch),
                ending.State == TransactionState.Committing,
                ending.KeptAs == KeptIdentity.Valid
            ));
}
