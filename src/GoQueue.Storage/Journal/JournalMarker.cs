using System.Globalization;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Journal;

/// <summary>
/// An empty file in a log's directory, whose name says which journal entries belong to the log. It is durable before the log's first entry
/// and is removed before a truncation, so replay cannot restore truncated records or those of a replaced replica.
/// </summary>
/// <param name="From">The sequence of the first frame that may hold entries of the log.</param>
internal readonly record struct JournalMarker(Guid Journal, long From)
{
    private const string Suffix = ".journal";
    private const string CopySuffix = "-copy";

    public string FileName => $"{Journal:n}-{From}{Suffix}";

    /// <summary>The marker and its copy. Either of them is enough, because a missing marker looks like a truncation.</summary>
    public string[] FileNames => [FileName, FileName + CopySuffix];

    public static JournalMarker? TryParse(string name) =>
        TryParseOriginal(name.EndsWith(CopySuffix, StringComparison.Ordinal) ? name[..^CopySuffix.Length] : name);

    /// <summary>Durably deletes the marker and its copy.</summary>
    public void Delete(LogFolder log)
    {
        foreach (string name in FileNames.Where(log.Exists))
        {
            log.Delete(name);
        }

        log.Sync();
    }

    private static JournalMarker? TryParseOriginal(string name) =>
        name.EndsWith(Suffix, StringComparison.Ordinal)
        && name[..^Suffix.Length].Split('-') is [var id, var sequence]
        && Guid.TryParseExact(id, "n", out Guid journal)
        && long.TryParse(sequence, NumberStyles.None, CultureInfo.InvariantCulture, out long from)
            ? new JournalMarker(journal, from)
            : null;
}
