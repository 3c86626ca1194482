using System.Globalization;

namespace GoQueue.Cli.Values;

/// <summary>Parses a fraction between 0 and 1.</summary>
internal static class RatioText
{
    public const string Expected = "a number from 0 to 1, such as 0.5";

    public static bool TryParse(string? text, out double ratio) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out ratio) && ratio is >= 0 and <= 1;
}
