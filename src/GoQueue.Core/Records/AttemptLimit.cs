using System.Buffers.Text;
using System.Globalization;

namespace GoQueue.Core.Records;

/// <summary>
/// A message's own attempt limit, which replaces the limit of the topic and of each group. The header holds a decimal number as text.
/// </summary>
public static class AttemptLimit
{
    public const string HeaderName = "goqueue-max-attempts";

    public const int Max = 1000;

    /// <summary>The header name as a record stores it: after its length, which is a zigzag varint.</summary>
    private static ReadOnlySpan<byte> StoredName => "\u0028goqueue-max-attempts"u8;

    /// <summary>Returns the record's limit, or 0 if it has no valid one. Does not allocate.</summary>
    public static int Of(in Record record) => TryGet(record.Headers, out RecordHeaderView header) ? Parse(header.Value) : 0;

    /// <summary>Returns the limit in a header value, or 0 if the value is invalid.</summary>
    public static int Parse(ReadOnlySpan<byte> value) =>
        Utf8Parser.TryParse(value, out int limit, out int consumed) && consumed == value.Length && limit is > 0 and <= Max ? limit : 0;

    public static RecordHeader ToHeader(int limit) => RecordHeader.OfText(HeaderName, limit.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns false if the bytes contain no uncompressed record with the header.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> bytes) => bytes.IndexOf(StoredName) >= 0;

    /// <summary>Returns whether a record of the batch has a limit. A malformed batch has none.</summary>
    public static bool IsIn(ReadOnlySpan<byte> batch)
    {
        if (
            batch.Length < RecordBatchLayout.HeaderSize
            || (new RecordBatchHeader(batch).Compression == CompressionCodec.None && !MayBeIn(batch))
        )
        {
            return false;
        }

        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            if (Of(record) > 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns an error if the header is present and invalid.</summary>
    internal static Error? Validate(RecordHeaders headers) =>
        TryGet(headers, out RecordHeaderView header) && Parse(header.Value) == 0
            ? new Error(ErrorCode.InvalidArgument, $"the attempt limit of a message (header {HeaderName}) must be a number from 1 to {Max}")
            : null;

    private static bool TryGet(RecordHeaders headers, out RecordHeaderView header)
    {
        header = default;
        return headers.Count > 0 && headers.TryGetLast(StoredName[1..], out header) && !header.ValueIsNull;
    }
}
