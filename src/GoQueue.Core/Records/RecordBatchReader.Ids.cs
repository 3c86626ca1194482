namespace GoQueue.Core.Records;

/// <content>Followers scan every batch with message ids. The scan creates no <see cref="Record"/>, which halves the work.</content>
public readonly ref partial struct RecordBatchReader
{
    /// <summary>Enumerates the message ids instead of the records. Dispose the reader afterwards.</summary>
    public IdEnumerator Ids() => new(this);

    /// <summary>Enumerates the records that have an id, in offset order. It stops where <see cref="Enumerator"/> would stop.</summary>
    public ref struct IdEnumerator
    {
        private readonly RecordBatchHeader header;
        private ReadOnlySpan<byte> rest;
        private int left;
        private int previousDelta = -1;

        internal IdEnumerator(RecordBatchReader reader)
        {
            header = reader.Header;
            rest = reader.records;
            left = reader.count;
        }

        public (Offset Offset, IdHash Id) Current { get; private set; }

        public readonly IdEnumerator GetEnumerator() => this;

        public bool MoveNext()
        {
            while (
                left > 0
                && RecordFrame.ParseInline(rest, out RecordFrame frame) is null
                && frame.OffsetDelta > previousDelta
                && frame.OffsetDelta <= header.LastOffsetDelta
            )
            {
                RecordHeaders headers = new(rest[frame.HeadersStart..frame.Size], frame.HeaderCount);
                left--;
                previousDelta = frame.OffsetDelta;
                rest = rest[frame.Size..];
                Prefetch(rest, frame.Size);
                if (RecordId.TryGet(headers, out ReadOnlySpan<byte> id) && !id.IsEmpty)
                {
                    Current = (header.BaseOffset + previousDelta, IdHash.Of(id));
                    return true;
                }
            }

            return false;
        }
    }
}
