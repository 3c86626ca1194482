using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Kafka.Records;

/// <summary>A batch's producer, its first sequence, and the first sequence of the batch that follows it.</summary>
internal readonly record struct BatchSequence(ProducerId Producer, short Epoch, int First, int Next)
{
    public static BatchSequence Of(in RecordBatchHeader batch) =>
        new(
            batch.ProducerId,
            batch.ProducerEpoch,
            batch.BaseSequence,
            (int)((batch.BaseSequence + 1L + batch.LastOffsetDelta) & int.MaxValue)
        );
}

/// <summary>
/// Gives a pipelined batch the retriable error of its predecessor instead of a sequence error. After a sequence error, librdkafka starts a
/// new epoch and resends all unacknowledged batches, which duplicates those that an earlier attempt has stored. Thread-safe.
/// </summary>
internal sealed class SequenceGaps
{
    private const int MaxEntries = 10_000;

    private readonly Lock gate = new();
    private readonly Dictionary<(TopicPartition Partition, ProducerId Producer, short Epoch, int Next), ErrorCode> rejected = [];

    /// <summary>Returns the error to report. A rejection replaces at most one sequence error, so a real gap is reported.</summary>
    public ErrorCode Report(TopicPartition partition, BatchSequence batch, ErrorCode error)
    {
        if (error == ErrorCode.None || batch.Producer == ProducerId.None)
        {
            return error;
        }

        lock (gate)
        {
            if (
                rejected.Remove((partition, batch.Producer, batch.Epoch, batch.First), out ErrorCode cause)
                && error == ErrorCode.OutOfOrderSequence
            )
            {
                error = cause;
            }

            if (ErrorCodes.IsRetriable(error))
            {
                if (rejected.Count == MaxEntries)
                {
                    rejected.Clear();
                }

                rejected[(partition, batch.Producer, batch.Epoch, batch.Next)] = error;
            }

            return error;
        }
    }
}
