using Confluent.Kafka;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Import;

/// <summary>Decides where each partition resumes, and detects that the source no longer has that offset.</summary>
internal sealed class ResumePositions(CopyJournal journal, ImportOptions options, ImportNotes notes)
{
    /// <summary>The log start of each partition when this run first saw it.</summary>
    private readonly Dictionary<TopicPartition, long> firstStarts = [];

    public long NextOf(TopicPartition partition) =>
        journal.HasStarted(partition) ? journal[partition].Next : firstStarts.GetValueOrDefault(partition);

    /// <param name="start">The partition's log start in the source.</param>
    /// <param name="end">The partition's end offset in the source.</param>
    public TopicPartitionOffset Resume(TopicPartition partition, long start, long end)
    {
        firstStarts.TryAdd(partition, start);
        long next = NextOf(partition);
        string name = $"{partition.Topic}-{partition.Partition.Value}";
        if (journal[partition].TargetOffsetOf(end) < journal[partition].TargetOffsetOf(long.MaxValue))
        {
            throw CommandFailure.Refused(
                $"{name} was truncated or re-created in Kafka: it ends at offset {end}, but the import has reached {next}",
                TopicPlan.StartOver(partition.Topic)
            );
        }

        if (next < start)
        {
            string loss = $"Kafka deleted the offsets {next} to {start - 1} of {name} before they were copied";
            if (!options.SkipsDeleted)
            {
                throw CommandFailure.Refused(
                    loss,
                    "raise the retention in Kafka, and pass --skip-deleted to continue without these messages"
                );
            }

            notes.Add(loss);
        }

        return new TopicPartitionOffset(partition, Math.Max(next, start));
    }
}
