using System.Globalization;
using System.Text;

namespace GoQueue.Core.Records;

/// <summary>
/// The header that makes a message id a duplicate exactly while its job is pending. Its value is a token, a colon and the id. The token
/// identifies the retries of one publish. The id keeps the header from affecting another message that copies it.
/// </summary>
public static class UniqueJob
{
    /// <summary>Name of the header.</summary>
    public const string HeaderName = "goqueue-unique";

    /// <summary>Name of the header with which a unique job replaces the waiting run of its id. It repeats the value of the other header.</summary>
    public const string ReplaceHeaderName = "goqueue-replace";

    /// <summary>The header for the message of a schedule, which then skips a run while the previous run is pending.</summary>
    public static RecordHeader ScheduleHeader { get; } = new(HeaderName, "schedule"u8.ToArray());

    private static ReadOnlySpan<byte> HeaderKey => "goqueue-unique"u8;

    /// <summary>Builds the header for one publish and its retries.</summary>
    public static RecordHeader ToHeader(string token, string messageId) => new(HeaderName, Encoding.UTF8.GetBytes($"{token}:{messageId}"));

    /// <summary>Builds the header that makes a unique job replace the waiting run of its id. Requires format level 6.</summary>
    /// <param name="unique">The result of <see cref="ToHeader"/>.</param>
    public static RecordHeader ToReplaceHeader(RecordHeader unique) => new(ReplaceHeaderName, unique.Value);

    /// <summary>Returns whether a record with a token replaces the waiting run of its id.</summary>
    public static bool Replaces(in Record record) =>
        record.Headers.Count > 2
        && record.Headers.TryGetLast("goqueue-replace"u8, out RecordHeaderView header)
        && record.Headers.TryGetLast(HeaderKey, out RecordHeaderView unique)
        && header.Value.SequenceEqual(unique.Value);

    /// <summary>Returns whether a valid batch of one message replaces the waiting run of its id.</summary>
    public static bool Replaces(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
        foreach (Record record in records)
        {
            return TokenOf(record) != 0 && Replaces(record);
        }

        return false;
    }

    /// <summary>Returns false if a batch is certain to have no unique job. It does not decode the batch.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> batch) =>
        new RecordBatchHeader(batch) is { HasMessageIds: true } header
        && (header.Compression != CompressionCodec.None || batch.IndexOf(HeaderKey) >= 0);

    /// <summary>Returns the run id of the job that a publish with this token and id has started.</summary>
    public static string RunIdOf(string token, string messageId) => FormatRunId(HashOf(ToHeader(token, messageId).Value.Span));

    /// <summary>Returns the run id for the hash of a token.</summary>
    public static string FormatRunId(long token) => token.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Returns the hash of the token that a run id stands for, or 0 if the text is no run id.</summary>
    public static long ParseRunId(ReadOnlySpan<char> text) =>
        text.Trim() is { Length: 16 } digits
        && long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long token)
        && long.IsOddInteger(token)
            ? token
            : 0;

    /// <summary>Returns the hash of a record's token, or 0 if the record is not unique.</summary>
    public static long TokenOf(in Record record) =>
        record.Headers.Count > 1
        && record.Headers.TryGetLast(HeaderKey, out RecordHeaderView header)
        && RecordId.TryGet(record, out ReadOnlySpan<byte> id)
        && header.Value.EndsWith(id)
        && header.Value[..^id.Length] is [_, .., (byte)':']
            ? HashOf(header.Value)
            : 0;

    /// <summary>Returns the hash of the token in a valid batch of one message, or 0.</summary>
    public static long TokenOf(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
        foreach (Record record in records)
        {
            return TokenOf(record);
        }

        return 0;
    }

    /// <summary>Returns the name of the unique schedule that has published a record, or an empty span.</summary>
    public static ReadOnlySpan<byte> ScheduleOf(in Record record) =>
        record.Headers.TryGetLast(HeaderKey, out _) ? DelayHeaders.ScheduleOf(record) : default;

    /// <summary>Returns whether the message of a schedule has the header.</summary>
    public static bool IsInSchedule(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
        foreach (Record record in records)
        {
            return record.Headers.TryGetLast(HeaderKey, out _);
        }

        return false;
    }

    private static long HashOf(ReadOnlySpan<byte> header) => IdHash.Of(header).Low | 1;
}
