using System.Globalization;

namespace GoQueue.Storage.Pending;

/// <summary>
/// The name of a pending file: <c>{part}-{first}-{last}.pending</c>, with the state component and the first and last seal numbers, of ten
/// digits each.
/// </summary>
internal readonly record struct PendingFileName(short Part, long First, long Last)
{
    private const string Suffix = ".pending";

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Part}-{First:D10}-{Last:D10}{Suffix}");

    public bool Covers(in PendingFileName other) => First <= other.First && other.Last <= Last;

    public static bool TryParse(string name, out PendingFileName parsed)
    {
        parsed = default;
        string[] numbers = name.EndsWith(Suffix, StringComparison.Ordinal) ? name[..^Suffix.Length].Split('-') : [];
        if (
            numbers.Length != 3
            || !short.TryParse(numbers[0], NumberStyles.None, CultureInfo.InvariantCulture, out short part)
            || !long.TryParse(numbers[1], NumberStyles.None, CultureInfo.InvariantCulture, out long first)
            || !long.TryParse(numbers[2], NumberStyles.None, CultureInfo.InvariantCulture, out long last)
        )
        {
            return false;
        }

        parsed = new PendingFileName(part, first, last);
        return first >= 1 && last >= first && parsed.ToString() == name;
    }
}
