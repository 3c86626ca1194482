using System.Globalization;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>A cluster's claim to a location. Each restore in place starts the next generation.</summary>
internal readonly record struct Generation(int Number, Guid Owner)
{
    public const string Root = "generations/";

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number:D10}-{Owner:N}");

    /// <summary>Returns false if another cluster has won this number.</summary>
    public bool IsWinnerAmong(Generation[] listed)
    {
        Generation own = this;
        return !Array.Exists(listed, winner => winner.Number == own.Number && winner != own);
    }

    /// <summary>Parses the second segment of a key. Returns null if that segment is not a generation.</summary>
    public static Generation? FromKey(string key) =>
        key.Split('/', '-') is [_, string number, string owner, ..]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int parsed)
        && Guid.TryParseExact(owner, "N", out Guid id)
            ? new Generation(parsed, id)
            : null;
}
