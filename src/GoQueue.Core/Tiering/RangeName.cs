using System.Globalization;

namespace GoQueue.Core.Tiering;

/// <summary>The last part of a range's object key. Names sort by first offset, and equal names imply equal content.</summary>
public readonly record struct RangeName(Offset First, Offset End, int Generation, LeaderEpoch Epoch, uint Checksum)
{
    /// <summary>The prefix of all range keys.</summary>
    public const string Root = "data/";

    public static string PrefixOf(TopicId topic) => $"{Root}{topic}/";

    public static string PrefixOf(TopicPartition partition) => $"{PrefixOf(partition.Topic)}{partition.Partition}/";

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{First.Value:D20}-{End.Value:D20}-{Generation}-{Epoch.Value}-{Checksum:x8}.range");

    /// <summary>Returns null if the key does not name a range.</summary>
    public static RangeName? FromKey(string key) =>
        key[(key.LastIndexOf('/') + 1)..].Split('-', '.') is [_, _, _, _, _, "range"] parts
        && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long first)
        && long.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out long end)
        && int.TryParse(parts[2], NumberStyles.None, CultureInfo.InvariantCulture, out int generation)
        && int.TryParse(parts[3], NumberStyles.None, CultureInfo.InvariantCulture, out int epoch)
        && uint.TryParse(parts[4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint checksum)
            ? new RangeName(new Offset(first), new Offset(end), generation, new LeaderEpoch(epoch), checksum)
            : null;
}
