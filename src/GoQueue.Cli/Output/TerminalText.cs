using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace GoQueue.Cli.Output;

/// <summary>
/// Makes text safe for a terminal: names, keys and values must not move the cursor, start an escape sequence or reorder a line.
/// </summary>
internal static class TerminalText
{
    private const char Replacement = '\uFFFD';

    /// <summary>Replaces control characters, except for tabs and line ends.</summary>
    public static string Of(ReadOnlySpan<char> text) => Replace(text, keepsLayout: true);

    /// <summary>Also replaces tabs and line ends, so that a cell cannot add rows to a listing.</summary>
    public static string OfCell(ReadOnlySpan<char> text) => Replace(text, keepsLayout: false);

    /// <summary>Returns a failure reason without its stack trace.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? FirstLine(string? text) => text?.Trim().ReplaceLineEndings("\n").Split('\n')[0];

    private static string Replace(ReadOnlySpan<char> text, bool keepsLayout)
    {
        StringBuilder safe = new(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            bool isLayout = text[i..] is ['\n' or '\t', ..] or ['\r', '\n', ..];
            bool isControl = char.IsControl(text[i]) || text[i] is (>= '\u202A' and <= '\u202E') or (>= '\u2066' and <= '\u2069');
            safe.Append(isControl && !(keepsLayout && isLayout) ? Replacement : text[i]);
        }

        return safe.ToString();
    }
}
