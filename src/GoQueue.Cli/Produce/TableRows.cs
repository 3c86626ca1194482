using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using CsvHelper;
using CsvHelper.Configuration;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Output;
using GoQueue.Cli.Texts;

namespace GoQueue.Cli.Produce;

/// <summary>
/// Converts CSV rows into JSON objects keyed by the header row. Cells remain strings, which preserves leading zeros, dates and decimal
/// commas.
/// </summary>
internal sealed class TableRows(InputFiles files, string? keyColumn, string? idColumn) : MessageSource
{
    /// <summary>The separator that the user specified, or null to detect it.</summary>
    public char? Separator { get; init; }

    /// <summary>Whether the cells must be separated by tabs. <see cref="Separator"/> takes precedence.</summary>
    public bool IsTsv { get; init; }

    public override bool IsRepeatable => files.AreRepeatable;

    public override async IAsyncEnumerable<OutgoingMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        foreach (string path in files.Paths)
        {
            await using Stream file = files.Open(path);
            using StreamReader decoded = new(new TextStream(file, InputFiles.NameOf(path), files.Encoding), EncodingText.Utf8);
            using LookaheadReader text = new(decoded);
            char separator = Separator
                ?? (IsTsv ? '\t' : await TableSeparator.DetectAsync(text, InputFiles.NameOf(path), cancel).WaitAsync(cancel));
            string place = InputFiles.FormatLocation(path, 1);
            using CsvParser rows = new(text, Format(separator, () => place));
            string[]? names = null;
            for (; await rows.ReadAsync().WaitAsync(cancel); place = InputFiles.FormatLocation(path, rows.RawRow + 1))
            {
                string[] cells = rows.Record!;
                if (
                    cells.All(string.IsNullOrWhiteSpace)
                    || (names is null && cells[0].StartsWith(TableSeparator.Declaration, StringComparison.OrdinalIgnoreCase))
                )
                {
                    continue;
                }

                if (Separator is null && cells.Length == 1 && (!IsTsv || names is null))
                {
                    CheckUnsplitRow(rows.RawRecord.Trim(), separator, names?.Length ?? 1, place);
                }

                if (names is null)
                {
                    names = cells;
                    CheckNames(names, place);
                }
                else if (names.Length > 1 && cells.SequenceEqual(names, StringComparer.Ordinal))
                {
                    throw CommandFailure.Refused($"{place} repeats the header row", "remove it, or pass each table with its own --file");
                }
                else
                {
                    yield return Message(names, cells, place);
                }
            }
        }
    }

    private static CsvConfiguration Format(char separator, Func<string> place) =>
        new(CultureInfo.InvariantCulture)
        {
            Delimiter = separator.ToString(),
            TrimOptions = TrimOptions.Trim,
            WhiteSpaceChars = separator == '\t' ? [' '] : [' ', '\t'],
            IgnoreBlankLines = false, // keeps line numbers exact

            // A quote inside an unquoted cell is an ordinary character, as in: 5" pipe.
            BadDataFound = bad =>
            {
                if (bad.Field.TrimStart().StartsWith('"'))
                {
                    throw CommandFailure.Refused(
                        $"{place()} has a cell that starts with a quote but does not end with one",
                        "quote the whole cell and double the quotes inside it, and check that cells are separated by "
                            + TableSeparator.NameOf(separator)
                    );
                }
            },
        };

    /// <summary>Rejects a row with one cell if another separator would split it into a full row.</summary>
    private static void CheckUnsplitRow(string row, char separator, int columns, string place)
    {
        char other = TableSeparator.Candidates.FirstOrDefault(candidate =>
            candidate != separator && row.AsSpan().Count(candidate) >= Math.Max(1, columns - 1)
        );
        if (other != default && !row.StartsWith('"'))
        {
            throw CommandFailure.Refused(
                $"{place} appears to be separated by {TableSeparator.NameOf(other)}, not by {TableSeparator.NameOf(separator)}",
                "remove any title rows above the header row, or specify the separator with --separator"
            );
        }
    }

    private void CheckNames(string[] names, string place)
    {
        if (
            names
                .Where(name => name.Length > 0)
                .GroupBy(name => name, StringComparer.OrdinalIgnoreCase)
                .FirstOrDefault(same => same.Count() > 1) is
            { } twice
        )
        {
            throw CommandFailure.Refused($"{place} has two columns named '{twice.Key}'", "the header row must contain unique column names");
        }

        foreach ((string? column, string option) in new[] { (keyColumn, "--key-column"), (idColumn, "--id-column") })
        {
            if (column is not null && !names.Contains(column, StringComparer.OrdinalIgnoreCase))
            {
                throw CommandFailure.Refused(
                    $"{place} has no column '{column}' ({option}); the columns are "
                        + $"{string.Join(", ", names.Where(name => name.Length > 0))}",
                    "use one of these columns, or remove any rows above the header row"
                );
            }
        }
    }

    private OutgoingMessage Message(string[] names, string[] cells, string place)
    {
        JsonObject value = [];
        string? key = null;
        string? id = null;
        for (int i = 0; i < Math.Max(names.Length, cells.Length); i++)
        {
            string cell = i < cells.Length ? cells[i] : string.Empty;
            if (i < names.Length && names[i].Length > 0)
            {
                value[names[i]] = cell;
                key = string.Equals(names[i], keyColumn, StringComparison.OrdinalIgnoreCase) ? cell : key;
                id = string.Equals(names[i], idColumn, StringComparison.OrdinalIgnoreCase) ? cell : id;
            }
            else if (cell.Length > 0)
            {
                throw CommandFailure.Refused(
                    $"{place} has '{cell}' in column {i + 1}, which has no name",
                    "the header row must name every column: remove title rows above it, add the missing name, or quote cells that contain "
                        + "the separator"
                );
            }
        }

        return key is { Length: 0 } || id is { Length: 0 }
            ? throw CommandFailure.Refused(
                $"{place} has no {(key is { Length: 0 } ? "key" : "id")}: column '{(key is { Length: 0 } ? keyColumn : idColumn)}' is "
                    + $"empty",
                "fill in the cell, or remove the row if it is a total or a note"
            )
            : new OutgoingMessage(
                key is null ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(key),
                Encoding.UTF8.GetBytes(value.ToJsonString(ResultWriter.OneLine))
            )
            {
                MessageId = id,
            };
    }
}
