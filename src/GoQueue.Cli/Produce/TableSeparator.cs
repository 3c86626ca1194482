using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Texts;

namespace GoQueue.Cli.Produce;

/// <summary>
/// Determines the separator of a table from its header row. Data rows are examined only if the header row contains several candidates,
/// so blank lines, short rows and punctuation in cells cannot change the result.
/// </summary>
internal static class TableSeparator
{
    public const string Candidates = ",;\t|";

    /// <summary>Starts an optional first line that declares the separator, as Excel reads it.</summary>
    public const string Declaration = "sep=";

    private const int SampleRows = 100;

    public static bool IsValid(char separator) => separator is not (' ' or '"' or '\r' or '\n');

    public static string NameOf(char separator) => separator == '\t' ? "tabs" : $"'{separator}'";

    /// <summary>Returns a comma for a table with one column.</summary>
    /// <exception cref="CommandFailure">The separator is ambiguous.</exception>
    public static async Task<char> DetectAsync(LookaheadReader text, string fileName, CancellationToken cancel)
    {
        string header = (await PeekRowAsync(text, cancel) ?? string.Empty).TrimStart(' ');
        if (
            header.StartsWith(Declaration, StringComparison.OrdinalIgnoreCase)
            && header[Declaration.Length..] is [char declared, ..]
            && IsValid(declared)
        )
        {
            return declared;
        }

        // A tab that follows another separator only aligns the columns.
        header = header.Replace(",\t", ",", StringComparison.Ordinal).Replace(";\t", ";", StringComparison.Ordinal).Trim();
        char[] found = [.. Candidates.Where(header.Contains)];
        if (found.Length <= 1 || found.Contains('\t'))
        {
            return found.Contains('\t') ? '\t' : found.FirstOrDefault(',');
        }

        HashSet<char> inRows = [];
        for (int i = 0; i < SampleRows && await PeekRowAsync(text, cancel) is { } row; i++)
        {
            inRows.UnionWith(found.Where(row.Contains));
        }

        // In "sku;price, net", the comma is punctuation.
        if (
            inRows.Contains(';')
            && !header.Contains("; ", StringComparison.Ordinal)
            && header.AsSpan().Count(',') == header.AsSpan().Count(", ")
        )
        {
            inRows.Remove(',');
        }

        return inRows.Count == 1
            ? inRows.First()
            : throw CommandFailure.Refused(
                $"the separator of {fileName} is ambiguous: the header row contains {string.Join(" and ", found.Select(NameOf))}",
                "specify it with --separator"
            );
    }

    /// <summary>Returns the next non-empty row without the contents of quoted cells, or null at the end of the input.</summary>
    private static async Task<string?> PeekRowAsync(LookaheadReader text, CancellationToken cancel)
    {
        StringBuilder row = new();
        (bool isQuoted, bool mayOpenQuote, bool hasContent) = (false, true, false);
        while (await text.PeekNextAsync(cancel) is { } next && (next != '\n' || isQuoted || !hasContent))
        {
            if (next == '"' && mayOpenQuote)
            {
                isQuoted = !isQuoted;
                row.Append(next);
                continue;
            }

            bool isSeparator = Candidates.Contains(next, StringComparison.Ordinal);
            hasContent |= !isSeparator && !char.IsWhiteSpace(next);
            if (!isQuoted)
            {
                mayOpenQuote = isSeparator || next == '\n' || (mayOpenQuote && next == ' ');
                row = next == '\n' ? row.Clear() : row.Append(next);
            }
        }

        return hasContent ? row.ToString() : null;
    }
}
