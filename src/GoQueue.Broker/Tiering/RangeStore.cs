using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Writes and reads range objects, and verifies their checksums. A missing or corrupt object is reported as the retriable
/// ObjectStoreUnavailable, because the store may recover or an operator may restore the object. Thread-safe.
/// </summary>
/// <param name="verifiedChunks">The number of chunks that all verifications download at a time.</param>
internal sealed class RangeStore(IObjectStore store, int verifiedChunks = 1)
{
    public const int PageSize = 1000;

    private const int ConcurrentDeletes = 16;

    private readonly SemaphoreSlim verifying = new(verifiedChunks, verifiedChunks);
    private long badReads;

    /// <summary>The number of reads that found an object missing or corrupt.</summary>
    public long BadReads => Volatile.Read(ref badReads);

    /// <summary>Each partition's last read that found an object missing or corrupt. The node's watch removes the entries.</summary>
    public ConcurrentDictionary<TopicPartition, (TieredRange Range, RangeChunk Chunk)> Suspects { get; } = new();

    public static Error Unavailable(string detail) => new(ErrorCode.ObjectStoreUnavailable, detail);

    /// <summary>Returns whether an error of this class means a missing or corrupt object, as opposed to a failed request.</summary>
    public static bool IsDamage(Error error) => error.Detail.StartsWith($"object {RangeName.Root}", StringComparison.Ordinal);

    /// <summary>Returns the footer of a whole object, or null if it is corrupt.</summary>
    public static RangeFooter? FooterIn(TopicPartition partition, TieredRange range, ReadOnlySpan<byte> bytes) =>
        bytes.Length == range.DataBytes + range.FooterBytes
        && Crc32C.Compute(bytes[range.DataBytes..]) == range.Checksum
        && RangeFooter.Read(bytes[range.DataBytes..]) is { } footer
        && footer.Describes(partition, range)
            ? footer
            : null;

    public static bool IsIntact(TopicPartition partition, TieredRange range, byte[] bytes) =>
        FooterIn(partition, range, bytes) is { } footer
        && footer.Chunks.All(chunk => Crc32C.Compute(bytes.AsSpan(chunk.Position, chunk.Length)) == chunk.Checksum);

    /// <summary>Downloads the chunks of a range concurrently, and verifies all its checksums.</summary>
    public async Task<Error> VerifyAsync(TopicPartition partition, TieredRange range, CancellationToken cancellationToken)
    {
        if (!(await ReadFooterAsync(partition, range, cancellationToken)).TryGet(out RangeFooter? footer, out Error error))
        {
            return error;
        }

        ConcurrentQueue<Error> failures = new();
        await TaskWaiting.AllAsync(
            footer.Chunks.Select(async chunk =>
            {
                await verifying.EnterAsync(cancellationToken);
                try
                {
                    if (!failures.IsEmpty)
                    {
                        return;
                    }

                    Result<SharedBuffer> read = await ReadChunkAsync(partition, range, chunk, hasChecksum: true, cancellationToken);
                    using SharedBuffer? bytes = read.IsOk ? read.Value : null;
                    if (bytes is null)
                    {
                        failures.Enqueue(read.Error);
                    }
                }
                finally
                {
                    verifying.Release();
                }
            })
        );
        return failures.FirstOrDefault();
    }

    /// <summary>Stores a range and reads its footer back, which shows that the object has its full length and is readable.</summary>
    public async Task<Error> PutAsync(TopicPartition partition, RangeObject built, CancellationToken cancellationToken) =>
        await store.PutAsync(
            built.Range.KeyOf(partition),
            [.. built.Parts.Select(static part => (ReadOnlyMemory<byte>)part.Memory)],
            cancellationToken
        ) ?? (await ReadFooterAsync(partition, built.Range, cancellationToken)).Error;

    public async Task<Result<RangeFooter>> ReadFooterAsync(TopicPartition partition, TieredRange range, CancellationToken cancellationToken)
    {
        RangeChunk extent = FooterOf(range);
        if (
            !(await ReadChunkAsync(partition, range, extent, hasChecksum: true, cancellationToken)).TryGet(
                out SharedBuffer? bytes,
                out Error error
            )
        )
        {
            return error;
        }

        using (bytes)
        {
            return RangeFooter.Read(bytes.Span) is { } footer && footer.Describes(partition, range)
                ? footer
                : BadRead(partition, range, extent, "belongs to another log or has an unsupported format");
        }
    }

    /// <summary>The caller owns the buffer.</summary>
    public async Task<Result<SharedBuffer>> ReadChunkAsync(
        TopicPartition partition,
        TieredRange range,
        RangeChunk chunk,
        bool hasChecksum,
        CancellationToken cancellationToken
    )
    {
        string key = range.KeyOf(partition);
        using SharedBuffer bytes = SharedBuffer.Rent(chunk.Length);
        if (!(await store.ReadAsync(key, chunk.Position, bytes.Memory, cancellationToken)).TryGet(out int length, out Error error))
        {
            return error.Code == ErrorCode.ObjectNotFound
                ? BadRead(partition, range, hasChecksum ? chunk : FooterOf(range), "is missing from the object store")
                : Unavailable(error.Detail);
        }

        return length == chunk.Length && (!hasChecksum || Crc32C.Compute(bytes.Span) == chunk.Checksum)
            ? bytes.Retain()
            : BadRead(
                partition,
                range,
                hasChecksum ? chunk : FooterOf(range),
                $"is truncated or has a wrong checksum in the {chunk.Length} bytes at position {chunk.Position}"
            );
    }

    public async Task<Result<IReadOnlyList<string>>> ListAsync(
        string prefix,
        string after,
        int maxKeys,
        CancellationToken cancellationToken
    ) =>
        (await store.ListAsync(prefix, after == prefix ? null : after, maxKeys, cancellationToken)).TryGet(
            out StoredObject[]? page,
            out Error error
        )
            ? Array.ConvertAll(page, static stored => stored.Key)
            : error;

    /// <summary>Deletes the objects, and stops after the first failure.</summary>
    public async Task<Error?> DeleteAsync(IEnumerable<string> keys, CancellationToken cancellationToken)
    {
        foreach (string[] some in keys.Chunk(ConcurrentDeletes))
        {
            Task<Error?>[] deletions = Array.ConvertAll(some, key => store.DeleteAsync(key, cancellationToken).AsTask());
            await TaskWaiting.AllAsync(deletions);
            foreach (Task<Error?> deletion in deletions)
            {
                if (await deletion is { } error)
                {
                    return error;
                }
            }
        }

        return null;
    }

    private static RangeChunk FooterOf(TieredRange range) =>
        new(range.End, UnixMillis.None, range.DataBytes, range.FooterBytes, range.Checksum);

    private Error BadRead(TopicPartition partition, TieredRange range, RangeChunk chunk, string problem)
    {
        Suspects[partition] = (range, chunk);
        Interlocked.Increment(ref badReads);
        return Unavailable($"object {range.KeyOf(partition)} {problem}");
    }
}
