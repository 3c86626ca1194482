using System.Globalization;

namespace GoQueue.Storage.Journal;

/// <summary>
/// An empty file in a log's directory, whose name says which journal entries belong to the log. It is durable before the log's first entry
/// and is removed before a truncation, so replay cannot restore truncated records or those of a replaced replica.
/// </summary>
/// <param name="From">The sequence of the first frame that may hold entries of the log.</param>
internal readonly record struct JournalMarker(Guid Journal, long From)
{
    private const string Suffix = ".journal";

    public string FileName => $"{Journal:n}-{From}{Suffix}";

    public static JournalMarker? TryParse(string name) =>
        name.EndsWith(Suffix, StringComparison.Ordinal)
        && name[..^Suffix.Length].Split('-') is [var id, var sequence]
        && Guid.TryParseExact(id, "n", out Guid journal)
        && long.TryParse(sequence, NumberStyles.None, CultureInfo.InvariantCulture, out long from)
            ? new JournalMarker(journal, from)
            : null;
}
