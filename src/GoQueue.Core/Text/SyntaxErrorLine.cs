namespace GoQueue.Core.Text;

/// <summary>
/// Locates a syntax error by parsing prefixes of a document. The YAML library reports line 1, an earlier line or no position at all
/// for several common mistakes, such as a tab or an unclosed bracket.
/// </summary>
public static class SyntaxErrorLine
{
    private const int MaxLinesBack = 50;

    /// <summary>Returns the number, from 1, of the line at which an invalid document stops being valid.</summary>
    /// <param name="parse">Returns the error message for a document, without a position, or null if the document is valid.</param>
    public static int Find(string document, Func<string, string?> parse)
    {
        string[] lines = document.ReplaceLineEndings("\n").Split('\n');
        string? error = ParseLines(lines.Length);
        (int low, int high) = (1, lines.Length);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = ParseLines(middle) == error ? (low, middle) : (middle + 1, high);
        }

        // A parser notices an unclosed quote or bracket only on a later line.
        while (low > Math.Max(1, high - MaxLinesBack) && ParseLines(low - 1) is not null)
        {
            low--;
        }

        return low;

        string? ParseLines(int count) => parse(string.Join('\n', lines, 0, count) + "\n");
    }
}
