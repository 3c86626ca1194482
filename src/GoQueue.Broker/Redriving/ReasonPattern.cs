using System.Text.RegularExpressions;

namespace GoQueue.Broker.Redriving;

/// <summary>Reduces a dead-letter reason to the text that similar failures have in common.</summary>
public static partial class ReasonPattern
{
    /// <summary>Returns the first line of the reason, with <c>*</c> for each number, id, timestamp and email address.</summary>
    public static string Of(string reason)
    {
        const int MaxLength = 200; // much shorter than the input, so that the length of an id does not shift the end of the pattern
        string line = DeadLetterScan.Shorten(reason).TrimStart().Split(['\r', '\n'], 2)[0];
        string pattern = Token().Replace(line, static token => IsVariable(token.Value) ? "*" : token.Value);
        int end =
            pattern.Length <= MaxLength ? pattern.Length
            : char.IsLowSurrogate(pattern[MaxLength]) ? MaxLength - 1
            : MaxLength;
        return Placeholders().Replace(pattern[..end], "*").TrimEnd();
    }

    private static bool IsVariable(string token) =>
        token.Any(static one => char.IsAsciiDigit(one) || one == '@')
            ? !token.EndsWith("Exception", StringComparison.Ordinal) && !token.EndsWith("Error", StringComparison.Ordinal)
            : token.Length >= 7 && token.All(char.IsAsciiHexDigit);

    [GeneratedRegex("[A-Za-z0-9_]+(?:[-.+@][A-Za-z0-9_]+)*", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Token();

    /// <summary>A signed number, or the parts of a time or of a number with thousands separators.</summary>
    [GeneratedRegex(@"-?\*(?:[:,]\*)*", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Placeholders();
}
