using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>Leased messages, by partition. Owns references on its buffers until disposed.</summary>
public sealed class PollResult(IReadOnlyList<PolledPartition> partitions) : IDisposable
{
    public IReadOnlyList<PolledPartition> Partitions { get; } = partitions;

    /// <summary>The token that an exclusive member sends with its next poll; empty for other callers.</summary>
    public ReceivedDeliveries Received { get; init; } = ReceivedDeliveries.Nothing;

    /// <summary>A likely mistake of the caller, with its remedy.</summary>
    public string? Warning { get; init; }

    public int MessageCount => Partitions.Sum(partition => partition.Leases.Sum(lease => lease.Count));

    /// <summary>Returns one receipt per leased range.</summary>
    public Receipt?[] ToReceipts() =>
        [.. Partitions.SelectMany(static partition => partition.Leases.Select(lease => (Receipt?)partition.ReceiptOf(lease)))];

    public void Dispose()
    {
        foreach (PolledPartition partition in Partitions)
        {
            foreach (BufferSlice slice in partition.Slices)
            {
                slice.Buffer.Release();
            }
        }
    }
}
