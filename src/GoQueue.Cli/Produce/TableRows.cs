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
/// The rows of a table as spreadsheets save it, each a JSON object of its cells under the names of the first row. Cells stay text: a number with leading
/// zeros, a date or a decimal comma means what its readers decide.
/// </summary>
internal sealed class TableRows(InputFiles files, string? keyColumn, string? idColumn) : MessageSource
{
    private const string SeparatorLine = "sep=";

    private static readonly CsvConfiguration Form = new(CultureInfo.InvariantCulture)
    {
        DetectDelimiter = true,
        DetectDelimiterValues = [",", ";", "\t", "|"],
        GetDelimiter = text => text.Text.StartsWith(SeparatorLine, StringComparison.OrdinalIgnoreCase) && text.Text.Length > SeparatorLine.Length
            ? text.Text.Substring(SeparatorLine.Length, 1)
            : ConfigurationFunctions.GetDelimiter(text),
        TrimOptions = TrimOptions.Trim,

        // A quote inside a cell is what it is (5" pipe); one that never closes is found by the row it makes.
        BadDataFound = null,
    };

    public override bool IsRepeatable => files.AreRepeatable;

    public override async IAsyncEnumerable<OutgoingMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        foreach (string path in files.Paths)
        {
            await using Stream file = files.Open(path);
            using StreamReader text = new(new TextStream(file, InputFiles.NameOf(path), files.Encoding), EncodingText.Utf8);
            using CsvParser rows = new(text, Form);
            string[]? names = null;
            while (await rows.ReadAsync().WaitAsync(cancel))
            {
                string[] cells = rows.Record!;
                if (cells.All(cell => cell.Length == 0) || (names is null && cells[0].StartsWith(SeparatorLine, StringComparison.OrdinalIgnoreCase)))
                {
                    continue;
                }

                string place = InputFiles.Place(path, rows.RawRow);
                if (names is null)
                {
                    names = cells;
                    CheckNames(names, place);
                    continue;
                }

                yield return Message(names, cells, place);
            }
        }
    }

    private void CheckNames(string[] names, string place)
    {
        if (names.Where(name => name.Length > 0).GroupBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } twice)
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
                    "use one of these columns, or remove any rows above the header row");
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
                    + "the separator");
            }
        }

        return key is { Length: 0 } || id is { Length: 0 }
            ? throw CommandFailure.Refused(
                $"{place} has no {(key is { Length: 0 } ? "key" : "id")}: column '{(key is { Length: 0 } ? keyColumn : idColumn)}' is "
                + $"empty",
                "fill in the cell, or remove the row if it is a total or a note")
            : new OutgoingMessage(key is null ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value.ToJsonString(ResultWriter.OneLine))) { MessageId = id };
    }
}
