using GoQueue.Core;
using GoQueue.Platform;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>Resolves user-supplied IANA time zone names using the operating system's data.</summary>
internal static class TimeZones
{
    private const int MaxSuggestions = 3;

    /// <summary>Longer than any time zone name.</summary>
    private const int MaxLength = 64;

    /// <summary>
    /// Finds a time zone, tolerating case and spaces. An empty name means UTC. Errors: InvalidArgument, with suggestions.
    /// </summary>
    public static Result<TimeZoneInfo> Find(string name)
    {
        if (name.Length > MaxLength)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"a name of {name.Length} characters is not a valid time zone; use an IANA name such as Europe/Berlin, or UTC"
            );
        }

        string wanted = name.Trim().Replace(' ', '_');
        if (wanted.Length == 0 || wanted.ToUpperInvariant() is "UTC" or "Z" or "GMT" or "ETC/UTC")
        {
            return TimeZoneInfo.Utc;
        }

        return SystemTimeZones.Find(wanted) is { } found
            ? found
            : new Error(ErrorCode.InvalidArgument, DescribeUnknownZone(name, wanted, SystemTimeZones.All));
    }

    private static string DescribeUnknownZone(string name, string wanted, IReadOnlyCollection<TimeZoneInfo> all)
    {
        if (all.Count < 10)
        {
            return $"unknown time zone '{name}': this node has no time zone data; install the package tzdata, or use UTC";
        }

        int most = (wanted.Length - wanted.LastIndexOf('/') - 1) / 3; // maximum edit distance
        string[] near =
        [
            .. all.Select(zone => (zone.Id, Distance: Distance(wanted, zone.Id)))
                .Where(one => one.Distance <= most)
                .OrderBy(static one => one.Distance)
                .ThenBy(static one => one.Id, StringComparer.Ordinal)
                .Take(MaxSuggestions)
                .Select(static one => one.Id),
        ];
        return $"unknown time zone '{name}'; "
            + (near.Length > 0 ? $"did you mean {string.Join(" or ", near)}?" : "use an IANA name such as Europe/Berlin, or UTC");
    }

    /// <summary>Returns the smaller edit distance of the full name and its last segment.</summary>
    private static int Distance(string wanted, string id) =>
        Math.Min(EditDistance(wanted, id), EditDistance(wanted[(wanted.LastIndexOf('/') + 1)..], id[(id.LastIndexOf('/') + 1)..]));

    /// <summary>Returns the case-insensitive Levenshtein distance.</summary>
    private static int EditDistance(string one, string other)
    {
        int[] row = [.. Enumerable.Range(0, other.Length + 1)];
        for (int i = 1; i <= one.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= other.Length; j++)
            {
                int changed = diagonal + (char.ToUpperInvariant(one[i - 1]) == char.ToUpperInvariant(other[j - 1]) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(changed, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[^1];
    }
}
