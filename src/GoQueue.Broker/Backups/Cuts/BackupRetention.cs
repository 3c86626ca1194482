using GoQueue.Core.Text;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>How long continuous backups are kept. Each rule keeps one backup per step for a period.</summary>
/// <param name="Rules">Sorted by step; at least one.</param>
public sealed record BackupRetention(IReadOnlyList<(TimeSpan Step, TimeSpan Period)> Rules)
{
    public const string DefaultText = "1m:1h,1h:2d,1d:7d";

    /// <summary>Every collection reads the manifests of all kept backups.</summary>
    public const int MaxBackups = 2000;

    public static BackupRetention Default { get; } = Parse(DefaultText)!;

    /// <summary>
    /// Parses STEP:PERIOD pairs that are separated by commas. Returns null if the text is invalid or keeps too many backups.
    /// </summary>
    public static BackupRetention? Parse(string text)
    {
        List<(TimeSpan Step, TimeSpan Period)> rules = [];
        foreach (string rule in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (
                rule.Split(':', StringSplitOptions.TrimEntries) is not [string first, string second]
                || !DurationParser.TryParseWholeMillis(first, out TimeSpan step)
                || !DurationParser.TryParseWholeMillis(second, out TimeSpan period)
                || step <= TimeSpan.Zero
                || period < step
            )
            {
                return null;
            }

            rules.Add((step, period));
        }

        return rules.Count > 0 && rules.Sum(static rule => rule.Period / rule.Step) <= MaxBackups
            ? new BackupRetention([.. rules.Order()])
            : null;
    }
}
