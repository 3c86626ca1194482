using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Partitions.Transactions;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>Whole batches from one range, with the footer that describes them. Owns one reference to the buffer.</summary>
internal sealed record TieredRead(BufferSlice Batches, Offset From, Offset NextOffset, RangeFooter Footer) : IDisposable
{
    /// <summary>Returns the aborted transactions that overlap the batches, sorted by marker offset.</summary>
    public ImmutableList<AbortedTransaction> ListAborted() =>
        [
            .. Footer
                .Aborted.Where(one => one.Marker >= From && one.First < NextOffset)
                .Select(static one => new AbortedTransaction(one.Producer, one.First, one.Marker, one.Stable)),
        ];

    /// <summary>Returns the epoch of the record before an offset; None if it is unknown.</summary>
    public EpochStart EpochBefore(Offset offset) =>
        Footer.Epochs.LastOrDefault(epoch => epoch.StartOffset < offset, new EpochStart(LeaderEpoch.None, Offset.None));

    /// <summary>
    /// Returns where the log diverges from a reader that saw the given epoch before <see cref="From"/>, or null (E7). The local epoch
    /// history does not reach below the first local segment.
    /// </summary>
    public EpochEnd? FindDivergence(LeaderEpoch last)
    {
        LeaderEpoch shared = Footer.Epochs.LastOrDefault(epoch => epoch.Epoch <= last, new EpochStart(last, From)).Epoch;
        Offset end = Footer.Epochs.FirstOrDefault(epoch => epoch.Epoch > last, new EpochStart(last, From)).StartOffset;
        return shared == last && end >= From ? null : new EpochEnd(shared, Offset.Min(end, From));
    }

    public void Dispose() => Batches.Buffer.Release();
}
