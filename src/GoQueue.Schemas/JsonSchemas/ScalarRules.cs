using System.Text.Json;
using System.Text.RegularExpressions;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Bounds of a number. Exclusive ones are kept apart, because a schema may have both.</summary>
internal sealed record NumberBounds(decimal? Minimum, decimal? Above, decimal? Maximum, decimal? Below, decimal? MultipleOf)
{
    public bool Check(ref Utf8JsonReader reader, PayloadCheck check)
    {
        if (!reader.TryGetDecimal(out decimal value))
        {
            return CheckHuge(reader.GetDouble(), check);
        }

        return (value >= Minimum.GetValueOrDefault(value) || check.Fail($"{value} is below the minimum {Minimum}"))
            && (Above is null || value > Above || check.Fail($"{value} is not above {Above}"))
            && (value <= Maximum.GetValueOrDefault(value) || check.Fail($"{value} is above the maximum {Maximum}"))
            && (Below is null || value < Below || check.Fail($"{value} is not below {Below}"))
            && (MultipleOf is not { } unit || value % unit == 0 || check.Fail($"{value} is not a multiple of {unit}"));
    }

    /// <summary>Beyond 28 digits: only the sign and the size matter.</summary>
    private bool CheckHuge(double value, PayloadCheck check)
    {
        bool fits = value > 0 ? Maximum is null && Below is null : Minimum is null && Above is null;
        return fits || check.Fail($"{value} is out of range");
    }
}

/// <summary>Bounds of a string; lengths are in characters of Unicode.</summary>
internal sealed record TextBounds(long? MinLength, long? MaxLength, BoundedPattern? Pattern)
{
    public bool Check(ref Utf8JsonReader reader, PayloadCheck check)
    {
        if (MinLength is not null || MaxLength is not null)
        {
            long length = LengthOf(ref reader);
            if (length < MinLength || length > MaxLength)
            {
                return check.Fail(length < MinLength ? $"{length} characters, at least {MinLength} expected" : $"{length} characters, at most {MaxLength} expected");
            }
        }

        try
        {
            return Pattern is null || Pattern.Matches(ref reader) || check.Fail($"'{Shown(ref reader)}' does not match the pattern {Pattern.Text}");
        }
        catch (RegexMatchTimeoutException)
        {
            return check.GiveUp($"the pattern {Pattern!.Text} takes too long to match the value; simplify the pattern");
        }
    }

    private static long LengthOf(ref Utf8JsonReader reader)
    {
        if (reader.ValueIsEscaped)
        {
            return reader.GetString()!.Count(static character => !char.IsLowSurrogate(character));
        }

        long length = 0;
        foreach (byte one in reader.ValueSpan)
        {
            length += (one & 0xC0) == 0x80 ? 0 : 1; // all but the later bytes of a character
        }

        return length;
    }

    private static string Shown(ref Utf8JsonReader reader)
    {
        const int Longest = 100;
        string text = reader.GetString()!;
        return text.Length <= Longest ? text : text[..Longest] + "...";
    }
}
