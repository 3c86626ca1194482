using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

/// <summary>Validates the partitions of an offset commit. As in Kafka, an invalid partition does not fail the others.</summary>
/// <param name="denial">The authorization error of the whole request, or None.</param>
internal sealed class CommitBatch(ClientNames names, KafkaError denial)
{
    private readonly List<KafkaError[]> errors = [];

    /// <summary>The valid offsets.</summary>
    public List<StoredOffset> Offsets { get; } = [];

    /// <summary>The result of committing <see cref="Offsets"/>.</summary>
    public KafkaError Outcome { get; set; }

    public void Add(string name, IEnumerable<(int Index, long Offset, int LeaderEpoch, string? Metadata)> partitions)
    {
        KafkaError lookup = names.Find(name, AccessActions.Consume, out TopicImage? topic);
        List<KafkaError> results = [];
        foreach ((int index, long offset, int leaderEpoch, string? metadata) in partitions)
        {
            KafkaError error = ClientNames.FindPartition(lookup, topic, index, out TopicPartition partition);
            error =
                denial != KafkaError.None ? denial
                : error == KafkaError.None && metadata?.Length > StoredOffset.MaxMetadataLength ? KafkaError.OffsetMetadataTooLarge
                : error;
            results.Add(error);
            if (error == KafkaError.None)
            {
                Offsets.Add(new StoredOffset(partition, new Offset(offset), leaderEpoch, metadata ?? string.Empty));
            }
        }

        errors.Add([.. results]);
    }

    /// <summary>Returns the error for the given positions in the request.</summary>
    public KafkaError ErrorAt(int topic, int partition) => errors[topic][partition] is not KafkaError.None and var error ? error : Outcome;
}
