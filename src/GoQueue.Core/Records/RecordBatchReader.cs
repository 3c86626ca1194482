using System.Runtime.CompilerServices;
using GoQueue.Core.Records.Compression;

namespace GoQueue.Core.Records;

/// <summary>
/// Decodes the records of one batch:
/// <code>
/// using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
/// if (error is { } failure) { return failure; }
/// foreach (Record record in reader) { ... }
/// </code>
/// <see cref="Open"/> decompresses the records if necessary and validates all of them, so enumeration cannot fail partway.
/// A rejected batch reads as empty. Uncompressed batches need no allocation.
/// </summary>
/// <remarks>
/// Records are views of the batch's bytes, or of a pooled buffer that the reader owns when the batch is compressed. Disposing the reader or
/// ending a <c>foreach</c> over it releases that buffer, so a reader can be enumerated only once. The reader does not check the CRC. The
/// code that read the batch from a disk or a socket must have validated it.
/// </remarks>
public readonly ref partial struct RecordBatchReader
{
    /// <summary>
    /// The prefetch distance in records, assuming equal record sizes. Each record's position depends on the previous length, so without
    /// prefetching the CPU stalls on memory once per record.
    /// </summary>
    private const int PrefetchedRecords = 6;

    /// <summary>The bytes of trailing record headers to prefetch along with the start of the next record.</summary>
    private const int PrefetchedHeaderBytes = 56;

    private readonly ReadOnlySpan<byte> records;
    private readonly InflatedRecords? inflated;
    private readonly int count;

    private RecordBatchReader(ReadOnlySpan<byte> batch, ReadOnlySpan<byte> records, InflatedRecords? inflated)
    {
        Header = new RecordBatchHeader(batch);
        count = Header.RecordCount;
        this.records = records;
        this.inflated = inflated;
    }

    /// <summary>The batch header. Read it only if the batch was not rejected.</summary>
    public RecordBatchHeader Header { get; }

    /// <summary>The size of the records after decompression.</summary>
    public int RecordBytes => records.Length;

    /// <summary>Opens a batch. Error codes: CorruptBatch, UnsupportedBatchVersion, UnsupportedCompression, DecompressionTooLarge.</summary>
    public static RecordBatchReader Open(ReadOnlySpan<byte> batch, RecordReadLimits limits, out Error? error) =>
        OpenWith(batch, limits, checksRecords: true, out error);

    /// <summary>
    /// Opens a batch whose records were validated on arrival. The records are parsed only once, during enumeration, which stops at a
    /// malformed record.
    /// </summary>
    public static RecordBatchReader OpenStored(ReadOnlySpan<byte> batch) =>
        OpenWith(batch, RecordReadLimits.Default, checksRecords: false, out _);

    private static RecordBatchReader OpenWith(ReadOnlySpan<byte> batch, RecordReadLimits limits, bool checksRecords, out Error? error)
    {
        error = RecordBatchValidator.CheckFrame(batch)
            ?? RecordBatchValidator.CheckAttributes(new RecordBatchHeader(batch))
            ?? RecordBatchValidator.CheckStoredCounts(new RecordBatchHeader(batch));
        if (error is not null)
        {
            return default;
        }

        RecordBatchHeader header = new(batch);
        ReadOnlySpan<byte> body = batch[RecordBatchLayout.HeaderSize..];
        InflatedRecords? owned = null;
        if (header.Compression != CompressionCodec.None && !body.IsEmpty) // a batch that compaction emptied may keep its codec
        {
            error = BatchCompression.Inflate(header.Compression, body, limits.MaxDecompressedBytes, out owned);
            if (error is not null)
            {
                return default;
            }

            body = owned!.Span;
        }

        error = checksRecords ? CheckRecords(header, body) : null;
        if (error is not null)
        {
            owned?.Dispose();
            return default;
        }

        return new RecordBatchReader(batch, body, owned);
    }

    /// <summary>
    /// Returns one record of an uncompressed batch without offset gaps that has passed
    /// <see cref="RecordBatchValidator.ValidateRecords(ReadOnlySpan{byte}, RecordReadLimits)"/>. Only the lengths of the preceding records
    /// are read.
    /// </summary>
    public static Record RecordAt(ReadOnlySpan<byte> batch, int index) => RecordAt(batch, index, default);

    /// <param name="places">The record positions captured from this batch.</param>
    /// <inheritdoc cref="RecordAt(ReadOnlySpan{byte}, int)"/>
    public static Record RecordAt(ReadOnlySpan<byte> batch, int index, scoped in RecordPlaces places)
    {
        (int start, int between) = places.Before(index);
        for (; between > 0; between--)
        {
            start += SizeOf(batch[start..]);
        }

        return Parse(new RecordBatchHeader(batch), batch[start..]);
    }

    /// <summary>Returns the size of the record at the start of the span, including its length prefix.</summary>
    internal static int SizeOf(ReadOnlySpan<byte> record)
    {
        Invariant.Check(Varint.TryRead(record, out int length, out int prefix), "records were checked when the batch came in");
        return prefix + length;
    }

    public Enumerator GetEnumerator()
    {
        Invariant.Check(inflated is not { IsDisposed: true }, "a reader of a compressed batch is walked once");
        return new Enumerator(this);
    }

    public void Dispose() => inflated?.Dispose();

    private static Record Parse(RecordBatchHeader header, ReadOnlySpan<byte> rest)
    {
        string? problem = RecordFrame.Parse(rest, out RecordFrame frame);
        Invariant.Check(problem is null, "records were checked when the batch came in");
        return RecordOf(header, rest, frame);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)] // Record is a large struct; an extra copy would slow every reader.
    private static Record RecordOf(RecordBatchHeader header, ReadOnlySpan<byte> rest, scoped in RecordFrame frame)
    {
        UnixMillis timestamp = header.HasLogAppendTime
            ? header.MaxTimestamp
            : new UnixMillis(unchecked(header.BaseTimestamp.Value + frame.TimestampDelta));
        return new Record(rest[..frame.Size], frame, header.BaseOffset + frame.OffsetDelta, timestamp);
    }

    private static Error? CheckRecords(RecordBatchHeader header, ReadOnlySpan<byte> records)
    {
        int previousDelta = -1;
        ReadOnlySpan<byte> rest = records;
        for (int i = 0; i < header.RecordCount; i++)
        {
            if (RecordFrame.Parse(rest, out RecordFrame frame) is { } problem)
            {
                return RecordBatchValidator.Corrupt($"record {i} of {header.RecordCount}: {problem}");
            }

            if (frame.OffsetDelta <= previousDelta || frame.OffsetDelta > header.LastOffsetDelta)
            {
                return RecordBatchValidator.Corrupt(
                    $"record {i} has offset delta {frame.OffsetDelta}, expected above {previousDelta} and at most {header.LastOffsetDelta}"
                );
            }

            previousDelta = frame.OffsetDelta;
            rest = rest[frame.Size..];
            Prefetch(rest, frame.Size);
        }

        return rest.IsEmpty ? null : RecordBatchValidator.Corrupt($"{rest.Length} bytes follow the last of {header.RecordCount} records");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Prefetch(ReadOnlySpan<byte> rest, int recordBytes)
    {
        if (recordBytes > PrefetchedHeaderBytes && recordBytes < rest.Length / (PrefetchedRecords + 1))
        {
            int start = recordBytes * PrefetchedRecords;
            ProcessorCache.Prefetch(in rest[start - PrefetchedHeaderBytes]);
            ProcessorCache.Prefetch(in rest[start + RecordFrame.MinSize]);
        }
    }

    /// <summary>Enumerates the records in offset order.</summary>
    public ref struct Enumerator
    {
        private readonly RecordBatchReader reader;
        private ReadOnlySpan<byte> rest;
        private int left;
        private int previousDelta = -1;

        internal Enumerator(RecordBatchReader reader)
        {
            this.reader = reader;
            rest = reader.records;
            left = reader.count;
        }

        public Record Current { get; private set; }

        public bool MoveNext()
        {
            if (
                left == 0
                || RecordFrame.Parse(rest, out RecordFrame frame) is not null
                || frame.OffsetDelta <= previousDelta
                || frame.OffsetDelta > reader.Header.LastOffsetDelta
            )
            {
                return false;
            }

            left--;
            previousDelta = frame.OffsetDelta;
            Current = RecordOf(reader.Header, rest, frame);
            rest = rest[frame.Size..];
            Prefetch(rest, frame.Size);
            return true;
        }

        public readonly void Dispose() => reader.Dispose();
    }
}
