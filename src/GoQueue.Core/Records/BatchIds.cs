using System.Buffers;

namespace GoQueue.Core.Records;

/// <summary>
/// The message ids of one batch in record order, collected during validation. Not thread-safe. The owner must dispose it exactly once.
/// </summary>
public sealed class BatchIds : IDisposable
{
    /// <summary>
    /// The maximum number of records in a batch with ids. The leader checks them one at a time while other requests wait.
    /// </summary>
    public const int MaxRecords = 1 << 16;

    private IdHash[] hashes = ArrayPool<IdHash>.Shared.Rent(16);
    private Dictionary<int, long>? tokens;
    private HashSet<int>? replacing;

    /// <summary>The indexes of the unique records that replace the waiting run of their id; null if there are none.</summary>
    public IReadOnlySet<int>? Replacing => replacing;

    /// <summary>The <see cref="UniqueJob"/> tokens by record index; null if no record is unique.</summary>
    public IReadOnlyDictionary<int, long>? Tokens => tokens;

    /// <summary>The number of records examined.</summary>
    public int Count { get; private set; }

    /// <summary>Whether any record has an id.</summary>
    public bool HasAny { get; private set; }

    /// <summary>The id hash of each record, which is None for a record without an id.</summary>
    public ReadOnlySpan<IdHash> Hashes => hashes.AsSpan(0, Count);

    /// <summary>Adds the next record. Returns an error if its id is invalid or there are too many records.</summary>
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

        return Add(hash, UniqueJob.TokenOf(record), UniqueJob.Replaces(record));
    }

    /// <summary>Adds the next record, which can replace the waiting run of its id if it has a token.</summary>
    public Error? Add(IdHash hash, long token, bool replaces)
    {
        if (replaces && token != 0 && !hash.IsNone)
        {
            (replacing ??= []).Add(Count);
        }

        return Add(hash, token);
    }

    /// <summary>Adds the next record by its id hash and its token, which is 0 unless the record is unique.</summary>
    public Error? Add(IdHash hash, long token)
    {
        if (token != 0 && !hash.IsNone)
        {
            (tokens ??= [])[Count] = token;
        }

        return Add(hash);
    }

    /// <summary>Adds the next record by its id hash. Returns an error if there are too many records.</summary>
    public Error? Add(IdHash hash)
    {
        HasAny |= !hash.IsNone;
        if (Count == MaxRecords)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"a batch of messages with ids is limited to {MaxRecords} messages; send smaller batches"
            );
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
