using System.Text;

namespace GoQueue.Core.Records;

/// <summary>
/// The id that a producer gives a message for deduplication. It is stored in a record header. The broker checks and remembers ids only in
/// batches with <see cref="RecordBatchLayout.MessageIdsBit"/>. Dead-lettered, redriven and delivered delayed messages therefore keep the
/// header without being treated as duplicates (U4).
/// </summary>
public static class RecordId
{
    /// <summary>Name of the header.</summary>
    public const string HeaderName = "goqueue-message-id";

    /// <summary>The longest id, in bytes of UTF-8.</summary>
    public const int MaxBytes = 255;

    /// <summary>Name of the header, in UTF-8.</summary>
    public static ReadOnlySpan<byte> HeaderKey => "goqueue-message-id"u8;

    /// <summary>Reads the id of a record without validating it. Returns false if the record has none.</summary>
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

    /// <summary>Returns null for a valid id, and otherwise <see cref="ErrorCode.InvalidArgument"/>.</summary>
    public static Error? Check(ReadOnlySpan<byte> id) => id.Length is > 0 and <= MaxBytes ? null : InvalidLength(id.Length);

    /// <summary>Validates an id that is given as a string.</summary>
    public static Error? Check(string id) =>
        id.Length is > 0 and <= MaxBytes / 3 ? null // A UTF-16 code unit needs at most three bytes.
        : id.Length > MaxBytes ? InvalidLength(id.Length)
        : Encoding.UTF8.GetByteCount(id) is var length && length is > 0 and <= MaxBytes ? null
        : InvalidLength(length);

    /// <summary>Validates an id and encodes it as UTF-8.</summary>
    public static Error? Check(string id, out byte[] bytes)
    {
        bytes = id.Length > MaxBytes ? [] : Encoding.UTF8.GetBytes(id);
        return id.Length > MaxBytes ? InvalidLength(id.Length) : Check(bytes);
    }

    private static Error InvalidLength(int length) =>
        new(
            ErrorCode.InvalidArgument,
            length == 0
                ? "the message id is empty: omit it, or use a unique id"
                : $"the message id has {length} bytes; the limit is {MaxBytes}"
        );
}
