using System.Text;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Browsing;

/// <summary>A message search filter. All given conditions must match. Comparison is bytewise and therefore case-sensitive.</summary>
internal sealed record MessageFilter
{
    private byte[]? Key { get; init; }

    private byte[]? HeaderName { get; init; }

    private byte[]? HeaderValue { get; init; }

    private byte[]? Part { get; init; }

    /// <param name="key">The exact key.</param>
    /// <param name="header">The name of a header, or <c>name=value</c>.</param>
    /// <param name="text">A substring of the value.</param>
    public static MessageFilter Of(byte[]? key, string? header, byte[]? text)
    {
        int equals = header?.IndexOf('=', StringComparison.Ordinal) ?? -1;
        return new MessageFilter
        {
            Key = key,
            HeaderName = BytesOf(equals < 0 ? header : header![..equals]),
            HeaderValue = equals < 0 ? null : BytesOf(header![(equals + 1)..]),
            Part = text,
        };
    }

    public bool Matches(in Record record) =>
        (Key is null || (!record.KeyIsNull && record.Key.SequenceEqual(Key)))
        && (HeaderName is null || HasHeader(record.Headers))
        && (Part is null || record.Value.IndexOf(Part) >= 0);

    private bool HasHeader(RecordHeaders headers)
    {
        foreach (RecordHeaderView header in headers)
        {
            if (header.Key.SequenceEqual(HeaderName) && (HeaderValue is null || header.Value.SequenceEqual(HeaderValue)))
            {
                return true;
            }
        }

        return false;
    }

    public static byte[]? BytesOf(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);
}
