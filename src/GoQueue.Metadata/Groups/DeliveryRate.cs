using System.Globalization;
using System.Numerics;
using GoQueue.Core;

namespace GoQueue.Metadata.Groups;

/// <summary>A rate limit, written as <c>100/s</c>, <c>30/m</c> or <c>5/10s</c>.</summary>
public readonly record struct DeliveryRate(int Messages, int PeriodMillis)
{
    private const int DayMillis = 86_400_000;
    private const int MaxTextLength = 40;

    private static readonly (int Millis, string[] Names)[] Units =
    [
        (DayMillis, ["d", "day", "days"]),
        (3_600_000, ["h", "hr", "hour", "hours"]),
        (60_000, ["m", "min", "minute", "minutes"]),
        (1000, ["s", "sec", "second", "seconds"]),
        (1, ["ms"]),
    ];

    public bool IsValid => Messages > 0 && PeriodMillis is > 0 and <= DayMillis;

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
            return Invalid("use a number without separators and a period, such as 100/s, 30/m, 1000/h or 5/10s");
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
        (int millis, string[] names) = Array.Find(Units, unit => period % unit.Millis == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{Messages}/{(period == millis ? null : (int?)(period / millis))}{names[0]}");
    }

    private static long? ParsePeriod(string text)
    {
        int digits = text.TakeWhile(char.IsAsciiDigit).Count();
        int millis = Array.Find(Units, unit => unit.Names.Contains(text[digits..].Trim(), StringComparer.OrdinalIgnoreCase)).Millis;
        int count = 1;
        return millis > 0 && (digits == 0 || int.TryParse(text.AsSpan(0, digits), CultureInfo.InvariantCulture, out count))
            ? (long)count * millis
            : null;
    }
}
