using System.Buffers;

namespace GoQueue.Core.Records;

/// <summary>The message ids of one batch, by the order of its records. Collected while the batch is checked. Not thread-safe; whoever holds it disposes it, once.</summary>
public sealed class BatchIds : IDisposable
{
    /// <summary>Records of one batch with ids: a leader judges them one by one while others wait.</summary>
    public const int MaxRecords = 1 << 16;

    private IdHash[] hashes = ArrayPool<IdHash>.Shared.Rent(16);

    /// <summary>Records looked at.</summary>
    public int Count { get; private set; }

    /// <summary>Some record has an id.</summary>
    public bool HasAny { get; private set; }

    /// <summary>None for a record without an id.</summary>
    public ReadOnlySpan<IdHash> Hashes => hashes.AsSpan(0, Count);

    /// <summary>The next record. An error when its id is not one, or there are too many.</summary>
    public Error? Add(in Record record)
    {
        IdHash hash = IdHash.None;
        if (RecordId.TryGet(record, out ReadOnlySpan<byte> id))
        {
            if (RecordId.Check(id) is { } bad)
            {
                return bad;
            }

            hash = IdHash.Of(id);
        }

        return Add(hash);
    }

    /// <summary>The next record, whose id is known. An error when there are too many.</summary>
    public Error? Add(IdHash hash)
    {
        HasAny |= !hash.IsNone;
        if (Count == MaxRecords)
        {
            return new Error(ErrorCode.InvalidArgument,
                $"a batch of messages with ids is limited to {MaxRecords} messages; send smaller batches");
        }

        if (Count == hashes.Length)
        {
            IdHash[] larger = ArrayPool<IdHash>.Shared.Rent(Count * 2);
            hashes.CopyTo(larger, 0);
            ArrayPool<IdHash>.Shared.Return(hashes);
            hashes = larger;
        }

        hashes[Count++] = hash;
        return null;
    }

    public void Dispose()
    {
        ArrayPool<IdHash>.Shared.Return(hashes);
        hashes = [];
        Count = 0;
    }
}
