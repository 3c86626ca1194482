using System.Runtime.CompilerServices;

namespace GoQueue.Core.Records;

/// <summary>The headers of a record from <see cref="RecordBatchReader"/>. This view is valid as long as the reader.</summary>
public readonly ref struct RecordHeaders
{
    private readonly ReadOnlySpan<byte> bytes;

    internal RecordHeaders(ReadOnlySpan<byte> bytes, int count)
    {
        this.bytes = bytes;
        Count = count;
    }

    public int Count { get; }

    public Enumerator GetEnumerator() => new(bytes, Count);

    /// <summary>Finds the last header with the given key, as Kafka clients do. Returns false if there is none.</summary>
    /// <param name="key">UTF-8, compared byte by byte.</param>
    public bool TryGetLast(ReadOnlySpan<byte> key, out RecordHeaderView header)
    {
        header = default;
        bool found = false;
        foreach (RecordHeaderView candidate in this)
        {
            if (candidate.Key.SequenceEqual(key))
            {
                header = candidate;
                found = true;
            }
        }

        return found;
    }

    /// <summary>
    /// Gets the value of a record's only header if it has this key. Avoids enumeration, because it runs for every record.
    /// </summary>
    /// <param name="key">UTF-8, at most 63 bytes.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)] // Inlining lets a constant key be compared without a call.
    internal bool TryGetOnly(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (bytes.Length <= key.Length + 1 || bytes[0] != key.Length * 2 || !bytes.Slice(1, key.Length).SequenceEqual(key))
        {
            return false;
        }

        Invariant.Check(
            Varint.TryRead(bytes[(key.Length + 1)..], out int length, out int consumed),
            "headers were checked when the batch was opened"
        );
        value = bytes.Slice(key.Length + 1 + consumed, Math.Max(length, 0));
        return true;
    }

    /// <summary>
    /// Enumerates the headers. The record was validated when its batch was opened, so a malformed header here is an invariant violation.
    /// </summary>
    public ref struct Enumerator
    {
        private ReadOnlySpan<byte> rest;
        private int left;

        internal Enumerator(ReadOnlySpan<byte> bytes, int count)
        {
            rest = bytes;
            left = count;
        }

        public RecordHeaderView Current { get; private set; }

        /// <summary>The size of the remaining headers.</summary>
        internal readonly int BytesLeft => rest.Length;

        public bool MoveNext()
        {
            if (left == 0)
            {
                return false;
            }

            left--;
            Invariant.Check(Varint.TryRead(rest, out int keyLength, out int consumed), "headers were checked when the batch was opened");
            ReadOnlySpan<byte> key = rest.Slice(consumed, keyLength);
            rest = rest[(consumed + keyLength)..];
            Invariant.Check(Varint.TryRead(rest, out int valueLength, out consumed), "headers were checked when the batch was opened");
            ReadOnlySpan<byte> value = rest.Slice(consumed, Math.Max(valueLength, 0));
            rest = rest[(consumed + value.Length)..];
            Current = new RecordHeaderView(key, value, valueLength < 0);
            return true;
        }
    }
}
