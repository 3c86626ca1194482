using System.Text;
using GoQueue.Core.Records;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Reads the header whose token distinguishes the runs of a unique id.</summary>
internal static class UniqueHeader
{
    /// <summary>
    /// Returns the header's value, or null for an ordinary message. In a restored message, the header with the token is not the last one of
    /// its name.
    /// </summary>
    public static string? Of(IEnumerable<RecordHeader> headers, string id) =>
        headers
            .Where(static header => header.Key == UniqueJob.HeaderName)
            .Select(static header => Encoding.UTF8.GetString(header.Value.Span))
            .LastOrDefault(value => BelongsTo(value, id));

    /// <summary>Returns the header's value, or null for an ordinary message.</summary>
    public static string? Of(OutboxMessage row) =>
        OutboxWriter.HeaderOf(row.Headers, UniqueJob.HeaderName) is { } value && BelongsTo(value, row.MessageId) ? value : null;

    private static bool BelongsTo(string value, string id) => value.EndsWith($":{id}", StringComparison.Ordinal);
}
