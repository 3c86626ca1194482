using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Constraints on a number. Inclusive and exclusive bounds are separate, because a schema may have both.</summary>
internal sealed record NumberBounds(
    NumberLimit? Minimum,
    NumberLimit? Above,
    NumberLimit? Maximum,
    NumberLimit? Below,
    NumberLimit? MultipleOf
)
{
    public bool Check(ref Utf8JsonReader reader, PayloadCheck check)
    {
        ReadOnlySpan<byte> text = reader.ValueSpan;
        ExactNumber value = new(text);
        return (Minimum is null || value.CompareTo(Minimum.Value) >= 0 || Fail(text, "is below the minimum", Minimum, check))
            && (Above is null || value.CompareTo(Above.Value) > 0 || Fail(text, "is not above", Above, check))
            && (Maximum is null || value.CompareTo(Maximum.Value) <= 0 || Fail(text, "is above the maximum", Maximum, check))
            && (Below is null || value.CompareTo(Below.Value) < 0 || Fail(text, "is not below", Below, check))
            && (MultipleOf is null || MultipleOf.Divides(value, check) || Fail(text, "is not a multiple of", MultipleOf, check));
    }

    private static bool Fail(ReadOnlySpan<byte> value, string problem, NumberLimit limit, PayloadCheck check)
    {
        const int Longest = 100;
        return check.IsReporting
            && check.Fail(
                $"{Encoding.ASCII.GetString(value[..Math.Min(value.Length, Longest)])}{(value.Length > Longest ? "..." : "")} {problem} {limit}"
            );
    }
}

/// <summary>Constraints on a string. Lengths are in Unicode code points.</summary>
internal sealed record TextBounds(long? MinLength, long? MaxLength, BoundedPattern? Pattern)
{
    public bool Check(ref Utf8JsonReader reader, PayloadCheck check)
    {
        if (MinLength is not null || MaxLength is not null)
        {
            long length = LengthOf(ref reader);
            if (length < MinLength || length > MaxLength)
            {
                return check.Fail(
                    length < MinLength
                        ? $"{length} characters, at least {MinLength} expected"
                        : $"{length} characters, at most {MaxLength} expected"
                );
            }
        }

        try
        {
            return Pattern is null
                || Pattern.Matches(ref reader, check)
                || check.Fail($"'{Shown(ref reader)}' does not match the pattern {Pattern.Text}");
        }
        catch (RegexMatchTimeoutException)
        {
            return check.Abort($"the pattern {Pattern!.Text} takes too long to match the value; simplify the pattern");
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
            length += (one & 0xC0) == 0x80 ? 0 : 1; // skip UTF-8 continuation bytes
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
