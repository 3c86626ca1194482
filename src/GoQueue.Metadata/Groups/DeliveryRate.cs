using System.Globalization;
using System.Numerics;
using GoQueue.Core;
using GoQueue.Core.Text;

namespace GoQueue.Metadata.Groups;

/// <summary>A rate limit, written as <c>100/s</c>, <c>30/m</c> or <c>5/10s</c>.</summary>
public readonly record struct DeliveryRate(int Messages, int PeriodMillis)
{
    private const int DayMillis = 86_400_000;
    private const int MaxTextLength = 40;

    private static readonly (int Millis, string Name)[] Units = [(DayMillis, "d"), (3_600_000, "h"), (60_000, "m"), (1000, "s"), (1, "ms")];

    /// <summary>
    /// How many deliveries can be saved up while consumers are idle or late. 0 saves up the rate of 100 ms. Requires format level 3.
    /// </summary>
    public int Burst { get; init; }

    public bool IsValid => Messages > 0 && PeriodMillis is > 0 and <= DayMillis;

    /// <summary>Whether the rate saves up the burst within one day.</summary>
    public bool IsBurstValid =>
        Burst is >= 0 and <= GroupSettings.MaxConcurrency && (Burst - 1L) * PeriodMillis <= (long)DayMillis * Messages;

    /// <summary>Errors: InvalidConfiguration. A fraction becomes a longer period: 0.5/s is 1/2s.</summary>
    /// <param name="setting">The name of the setting, for the error.</param>
    public static Result<DeliveryRate> Parse(string setting, string text)
    {
        const NumberStyles Styles = NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign;
        if (
            text.Length > MaxTextLength
            || text.Split('/', StringSplitOptions.TrimEntries) is not [string count, string period]
            || !decimal.TryParse(count, Styles, CultureInfo.InvariantCulture, out decimal messages)
            || ParsePeriod(period) is not { } millis
        )
        {
            return Invalid(
                "use a number without separators and a period, such as 100/s, 30/m, 1000/h or 5/10s (M is ambiguous: write m for minutes)"
            );
        }

        if (messages <= 0)
        {
            return Invalid("a rate must be greater than zero; pause the group to stop delivery, or unset the rate to remove the limit");
        }

        if (messages is >= 1 and < 1000 && messages.Scale == 3)
        {
            return Invalid("the dot could be a decimal point or a thousands separator; use a whole number");
        }

        BigInteger scale = BigInteger.Pow(10, messages.Scale);
        BigInteger scaled = new(messages * (decimal)scale);
        BigInteger common = BigInteger.GreatestCommonDivisor(scaled, scale);
        DeliveryRate rate = new(int.CreateSaturating(scaled / common), int.CreateSaturating(scale / common * millis));
        return rate is { IsValid: true, Messages: <= 1_000_000_000 }
            ? rate
            : Invalid("use 1 to 1000000000 messages in a period of 1 ms to 1 day");

        Error Invalid(string reason) =>
            new(ErrorCode.InvalidConfiguration, $"{setting} '{text[..Math.Min(text.Length, MaxTextLength)]}': {reason}");
    }

    public override string ToString()
    {
        int period = PeriodMillis;
        (int millis, string unit) = Array.Find(Units, one => period % one.Millis == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{Messages}/{(period == millis ? null : (int?)(period / millis))}{unit}");
    }

    /// <summary>A period is a duration whose number can be omitted.</summary>
    private static long? ParsePeriod(string text) =>
        DurationParser.TryParseWholeMillis(text is [(>= '0' and <= '9') or '.', ..] ? text : "1" + text, out TimeSpan period)
            ? (long)period.TotalMilliseconds
            : null;
}
