using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.MessageIds;
using GoQueue.Replication;

namespace GoQueue.Broker.Replication.Following;

/// <summary>Consecutive validated batches of one partition from a fetch response. Owns one reference to its buffer.</summary>
internal sealed class FetchedRun : IDisposable
{
    private FetchedRun(BufferSlice slice, Offset first, HashedIds? ids)
    {
        Slice = slice;
        First = first;
        Ids = ids;
    }

    public BufferSlice Slice { get; }

    /// <summary>Base offset of the first batch.</summary>
    public Offset First { get; }

    /// <summary>The hashed message ids; null if there are none.</summary>
    public HashedIds? Ids { get; }

    /// <summary>
    /// Validates fetched data once per hop (docs/internals/rules.md, storage rule 3): framing, checksums, increasing offsets, and epochs
    /// that neither decrease nor exceed the leader's. Then retains the buffer. A run that is a small part of the response is copied, so
    /// that the tail cache does not pin the whole response.
    /// </summary>
    public static Result<FetchedRun> Check(SharedBuffer response, int start, int length, in PartitionFetchResponse partitionFetchResponse)
    {
        ReadOnlySpan<byte> bytes = response.Span.Slice(start, length);
        Offset first = Offset.None;
        Offset next = Offset.Zero;
        LeaderEpoch epoch = LeaderEpoch.Zero;
        HashedIds? ids = null; // left to the GC if validation fails
        for (int at = 0; at < length; )
        {
            if (length - at < RecordBatchLayout.HeaderSize)
            {
                return Corrupt("it ends inside a batch header");
            }

            RecordBatchHeader header = new(bytes[at..]);
            if (header.TotalSize < RecordBatchLayout.HeaderSize || header.TotalSize > length - at)
            {
                return Corrupt($"a batch declares {header.TotalSize} bytes, but only {length - at} remain");
            }

            if (RecordBatchValidator.ValidateStored(bytes.Slice(at, (int)header.TotalSize)) is { } error)
            {
                return error;
            }

            if (header.BaseOffset < next || header.LeaderEpoch < epoch || header.LeaderEpoch > partitionFetchResponse.LeaderEpoch)
            {
                return Corrupt(
                    $"batch {header.BaseOffset} of epoch {header.LeaderEpoch} follows {next} of epoch {epoch} in leader epoch {partitionFetchResponse.LeaderEpoch}"
                );
            }

            if (HashedIds.AreIn(header))
            {
                (ids ??= new HashedIds()).Add(bytes.Slice(at, (int)header.TotalSize));
            }

            first = first.IsNone ? header.BaseOffset : first;
            next = header.NextOffset;
            epoch = header.LeaderEpoch;
            at += (int)header.TotalSize;
        }

        if (first.IsNone)
        {
            return Corrupt("it is empty");
        }

        bool isSmallPart = length < response.Length / 2;
        return isSmallPart
            ? new FetchedRun(new BufferSlice(SharedBuffer.CopyOf(bytes), 0, length), first, ids)
            : new FetchedRun(new BufferSlice(response.Retain(), start, length), first, ids);
    }

    public void Dispose()
    {
        Slice.Buffer.Release();
        Ids?.Dispose();
    }

    private static Error Corrupt(string what) => new(ErrorCode.CorruptBatch, $"the fetched data is invalid: {what}");
}
