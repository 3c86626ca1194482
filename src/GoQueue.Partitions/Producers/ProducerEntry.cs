using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.Producers;

/// <summary>
/// One producer's state in one partition (I1): its epoch, its last five batches, and the length of the gap-free sequence run before the
/// next expected number. An entry always has at least one batch.
/// </summary>
/// <remarks>
/// The run length distinguishes an old duplicate from a batch that never arrived. After producer state expires, any sequence starts a new
/// run (I3). A lower sequence that arrives later may be a reordered batch, and treating it as a duplicate would silently lose it.
/// </remarks>
internal struct ProducerEntry
{
    /// <summary>As many batches as a producer may have in flight (I4).</summary>
    public const int RememberedBatches = 5;

    private BatchTraces batches;
    private int newest;

    public ProducerId Id { get; private init; }

    public short Epoch { get; private init; }

    /// <summary>Batches remembered, 1 to <see cref="RememberedBatches"/>.</summary>
    public int BatchCount { get; private set; }

    /// <summary>
    /// The length of the gap-free sequence run up to the newest batch, capped at <see cref="SequenceNumbers.HalfSpace"/>.
    /// </summary>
    public int UnbrokenLength { get; private set; }

    public readonly int NextSequence => batches[newest].NextSequence;

    /// <summary>A producer whose first known batch is this one.</summary>
    public static ProducerEntry StartingWith(ProducerId id, short epoch, in BatchTrace batch)
    {
        ProducerEntry entry = new()
        {
            Id = id,
            Epoch = epoch,
            newest = RememberedBatches - 1,
        };
        entry.Remember(batch);
        return entry;
    }

    /// <summary>An entry from a snapshot, whose reader has checked the values.</summary>
    public static ProducerEntry Restore(ProducerId id, short epoch, int unbrokenLength, ReadOnlySpan<BatchTrace> oldestFirst)
    {
        ProducerEntry entry = StartingWith(id, epoch, oldestFirst[0]);
        foreach (BatchTrace batch in oldestFirst[1..])
        {
            entry.Remember(batch);
        }

        entry.UnbrokenLength = unbrokenLength;
        return entry;
    }

    public static BatchTrace TraceOf(in RecordBatchHeader batch) =>
        new(batch.BaseSequence, batch.LastOffsetDelta, batch.BaseOffset, batch.MaxTimestamp);

    /// <summary>Returns the batch <paramref name="age"/> steps before the newest; 0 is the newest.</summary>
    public readonly BatchTrace Batch(int age) => batches[(newest + RememberedBatches - age) % RememberedBatches];

    public void Remember(in BatchTrace batch)
    {
        newest = (newest + 1) % RememberedBatches;
        batches[newest] = batch;
        BatchCount = Math.Min(BatchCount + 1, RememberedBatches);
        UnbrokenLength = (int)Math.Min((long)UnbrokenLength + batch.LastOffsetDelta + 1, SequenceNumbers.HalfSpace);
    }

    /// <summary>Returns a copy with a newer epoch.</summary>
    public readonly ProducerEntry At(short epoch) => this with { Epoch = epoch };

    /// <summary>Returns whether this is the next batch of the current epoch or the first of a newer one (I1, I3).</summary>
    public readonly bool IsInSequence(short epoch, int baseSequence) =>
        epoch == Epoch ? baseSequence == NextSequence : epoch > Epoch && baseSequence == 0;

    /// <summary>Classifies a batch from this producer. The batch fields must be non-negative.</summary>
    /// <param name="since">The first epoch of a client whose sequences continue across epochs; otherwise -1.</param>
    public readonly ProducerDecision Decide(short epoch, int baseSequence, int lastOffsetDelta, short since)
    {
        if (since >= 0 && since <= Epoch && Epoch < epoch)
        {
            return At(epoch).Decide(epoch, baseSequence, lastOffsetDelta, since);
        }

        if (IsInSequence(epoch, baseSequence))
        {
            return ProducerDecision.Accept();
        }

        if (since >= 0 && epoch == Epoch && Batch(0).BaseSequence == int.MaxValue)
        {
            return ProducerDecision.Refuse(
                ErrorCode.UnknownProducer,
                $"the partition no longer has the state of producer {Id} before sequence {baseSequence}; initialize the producer again"
            );
        }

        if (epoch < Epoch)
        {
            return ProducerDecision.Refuse(ErrorCode.InvalidProducerEpoch, $"producer {Id} is at epoch {Epoch}, the batch carries {epoch}");
        }

        if (epoch > Epoch)
        {
            return ProducerDecision.Refuse(
                ErrorCode.OutOfOrderSequence,
                $"epoch {epoch} of producer {Id} is new and must start at sequence 0, the batch starts at {baseSequence}"
            );
        }

        for (int age = 0; age < BatchCount; age++)
        {
            BatchTrace known = Batch(age);
            if (known.BaseSequence == baseSequence && known.LastOffsetDelta == lastOffsetDelta)
            {
                return ProducerDecision.Duplicate(known.BaseOffset, known.LastOffset, known.MaxTimestamp);
            }
        }

        int behind = SequenceNumbers.Distance(baseSequence, NextSequence);
        return behind <= UnbrokenLength && behind > lastOffsetDelta
            ? ProducerDecision.Refuse(
                ErrorCode.DuplicateSequence,
                $"sequences {baseSequence} to {SequenceNumbers.Add(baseSequence, lastOffsetDelta)} of producer {Id} were already "
                    + $"written; the broker retains the offsets of only the last {RememberedBatches} batches"
            )
            : ProducerDecision.Refuse(
                ErrorCode.OutOfOrderSequence,
                $"producer {Id} epoch {Epoch}: expected sequence {NextSequence}, the batch starts at {baseSequence}"
            );
    }
}
