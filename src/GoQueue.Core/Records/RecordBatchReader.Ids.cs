namespace GoQueue.Core.Records;

/// <content>The walk that every follower does over every batch with message ids. It makes no <see cref="Record"/>, which is half of the work.</content>
public readonly ref partial struct RecordBatchReader
{
    /// <summary>In the place of a walk over the records. The reader is to be disposed after it.</summary>
    public IdEnumerator Ids() => new(this);

    /// <summary>Walks the records that have an id, in offset order, as far as <see cref="Enumerator"/> does.</summary>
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
            while (left > 0 && RecordFrame.ParseInline(rest, out RecordFrame frame) is null && frame.OffsetDelta > previousDelta && frame.OffsetDelta <= header.LastOffsetDelta)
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
