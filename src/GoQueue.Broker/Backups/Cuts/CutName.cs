using System.Globalization;
using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The object key of a <see cref="CutManifest"/>. Keys sort from oldest to newest.</summary>
/// <param name="Number">One more than the number of the cut whose parts this cut reuses.</param>
/// <param name="Time">The backup has everything that was acknowledged before this time.</param>
/// <param name="Version">The metadata version.</param>
internal sealed record CutName(Generation Generation, long Number, UnixMillis Time, long Version, uint Checksum)
{
    public const string Root = "cuts/";

    /// <summary>The highest number that fits the key.</summary>
    public const long MaxNumber = 999_999_999_999;

    private const string Pinned = "-pinned";
    private const string Incomplete = "-incomplete";

    /// <summary>Whether retention keeps the backup. Needs format level 3.</summary>
    public bool IsPinned { get; init; }

    /// <summary>Whether the manifest has outdated partitions, or refers to ranges that could not be copied. Needs format level 3.</summary>
    public bool IsIncomplete { get; init; }

    public string Key =>
        string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(Generation, Number)}-{Time.Value:D15}-{Version}-{Checksum:x8}")
        + (IsIncomplete ? Incomplete : string.Empty)
        + (IsPinned ? Pinned : string.Empty);

    /// <summary>Whether a listing of all backups of the generation can be slow.</summary>
    public bool HasLongHistory => Number >= 1024;

    /// <summary>The name that users see.</summary>
    public string Id => string.Create(CultureInfo.InvariantCulture, $"{Generation.Number}-{Number}");

    /// <summary>Returns whether this is a later backup than another. A pin or an erasure does not make it later.</summary>
    public bool Follows(CutName? other) =>
        other is null
        || (Generation.Number, Number).CompareTo((other.Generation.Number, other.Number)) > 0
        || (Id == other.Id && Time > other.Time);

    /// <summary>Sorts before the keys with this number, and after those with lower numbers.</summary>
    public static string PrefixOf(Generation generation, long number) =>
        string.Create(CultureInfo.InvariantCulture, $"{Root}{generation}/{number:D12}");

    /// <summary>Returns null if the key does not name a cut.</summary>
    public static CutName? FromKey(string key) =>
        key.Split('/', '-') is [_, _, _, _, _, _, _, .. ([] or ["incomplete" or "pinned"] or ["incomplete", "pinned"])] fields
        && Generation.FromKey(key) is { } generation
        && long.TryParse(fields[3], NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        && long.TryParse(fields[4], NumberStyles.None, CultureInfo.InvariantCulture, out long time)
        && long.TryParse(fields[5], NumberStyles.None, CultureInfo.InvariantCulture, out long version)
        && uint.TryParse(fields[6], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint checksum)
            ? new CutName(generation, number, new UnixMillis(time), version, checksum)
            {
                IsPinned = key.EndsWith(Pinned, StringComparison.Ordinal),
                IsIncomplete = key.Contains(Incomplete, StringComparison.Ordinal),
            }
            : null;
}
