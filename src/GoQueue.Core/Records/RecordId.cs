using System.Text;

namespace GoQueue.Core.Records;

/// <summary>
/// The id that a publisher gave a message, so that a repeat of it is recognised. It stands in a header of the record. It is judged, and remembered, only in batches that say so
/// (<see cref="RecordBatchLayout.MessageIdsBit"/>): dead letters, redriven and delivered delayed messages keep the header, and are no repeats (U4).
/// </summary>
public static class RecordId
{
    /// <summary>Name of the header.</summary>
    public const string HeaderName = "goqueue-message-id";

    /// <summary>The longest id, in bytes of UTF-8.</summary>
    public const int MaxBytes = 255;

    /// <summary>Name of the header, in UTF-8.</summary>
    public static ReadOnlySpan<byte> HeaderKey => "goqueue-message-id"u8;

    /// <summary>The id of a record as it stands there, good or not. False when it has none.</summary>
    public static bool TryGet(in Record record, out ReadOnlySpan<byte> id) => TryGet(record.Headers, out id);

    internal static bool TryGet(RecordHeaders headers, out ReadOnlySpan<byte> id)
    {
        if (headers.Count == 1)
        {
            return headers.TryGetOnly(HeaderKey, out id);
        }

        id = default;
        if (headers.Count == 0 || !headers.TryGetLast(HeaderKey, out RecordHeaderView header))
        {
            return false;
        }

        id = header.Value;
        return true;
    }

    /// <summary>Null for a good one; else <see cref="ErrorCode.InvalidArgument"/>.</summary>
    public static Error? Check(ReadOnlySpan<byte> id) => id.Length is > 0 and <= MaxBytes ? null : Refuse(id.Length);

    /// <summary>As the other, of an id that is not in UTF-8 yet.</summary>
    public static Error? Check(string id) =>
        id.Length is > 0 and <= MaxBytes / 3 ? null // no character takes more
        : id.Length > MaxBytes ? Refuse(id.Length)
        : Encoding.UTF8.GetByteCount(id) is var length && length is > 0 and <= MaxBytes ? null : Refuse(length);

    /// <summary>The id in UTF-8, checked as the other does.</summary>
    public static Error? Check(string id, out byte[] bytes)
    {
        bytes = id.Length > MaxBytes ? [] : Encoding.UTF8.GetBytes(id);
        return id.Length > MaxBytes ? Refuse(id.Length) : Check(bytes);
    }

    private static Error Refuse(int length) => new(
        ErrorCode.InvalidArgument,
        length == 0 ? "the message id is empty: omit it, or use a unique id" : $"a message id has {length} bytes, {MaxBytes} are allowed");
}
