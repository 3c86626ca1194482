using System.Runtime.CompilerServices;
using GoQueue.Core;

namespace GoQueue.Partitions.Producers;

/// <summary>The metadata of an appended batch, enough to detect an exact duplicate and return the original response.</summary>
internal readonly record struct BatchTrace(int BaseSequence, int LastOffsetDelta, Offset BaseOffset, UnixMillis MaxTimestamp)
{
    /// <summary>
    /// One more than the sequence of the last record. A compacted batch keeps its delta, so it keeps this too, even when empty.
    /// </summary>
    public int NextSequence => SequenceNumbers.Add(BaseSequence, (long)LastOffsetDelta + 1);

    public Offset LastOffset => BaseOffset + LastOffsetDelta;
}

/// <summary>An inline array of a producer's latest batches, which avoids allocation.</summary>
[InlineArray(ProducerEntry.RememberedBatches)]
internal struct BatchTraces
{
    private BatchTrace first;
}
