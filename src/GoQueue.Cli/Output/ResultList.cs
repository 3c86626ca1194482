using System.Globalization;
using System.Text.Json.Nodes;

namespace GoQueue.Cli.Output;

/// <summary>Builds the output of a command that lists items: a table with one row per item, and a JSON array.</summary>
internal sealed class ResultList<T>(IEnumerable<T> source)
{
    private readonly T[] items = [.. source];
    private readonly List<(string Heading, Func<T, string> Cell)> columns = [];
    private readonly List<string> rightAligned = [];

    /// <summary>Adds a left-aligned column.</summary>
    public ResultList<T> Column(string heading, Func<T, string> cell)
    {
        columns.Add((heading, cell));
        return this;
    }

    /// <summary>Adds a right-aligned column.</summary>
    public ResultList<T> RightColumn(string heading, Func<T, string> cell)
    {
        rightAligned.Add(heading);
        return Column(heading, cell);
    }

    /// <summary>Adds a right-aligned column of integers. Null is shown as a dash.</summary>
    public ResultList<T> NumberColumn(string heading, Func<T, long?> cell) =>
        RightColumn(heading, item => cell(item)?.ToString(CultureInfo.InvariantCulture) ?? "-");

    public ResultTable ToTable()
    {
        ResultTable table = new ResultTable([.. columns.Select(static column => column.Heading)]).AlignRight([.. rightAligned]);
        foreach (T item in items)
        {
            table.Add([.. columns.Select(column => column.Cell(item))]);
        }

        return table;
    }

    /// <summary>Returns the table together with a JSON array of the items.</summary>
    /// <param name="property">If set, the array is wrapped in an object under this name.</param>
    public CommandResult ToResult(Func<T, JsonNode> toJson, string? property = null)
    {
        JsonArray array = [.. items.Select(toJson)];
        return ToResult(property is null ? array : new JsonObject { [property] = array });
    }

    /// <summary>Returns the table together with a JSON document of any shape.</summary>
    public CommandResult ToResult(JsonNode document) => new(document, ToTable());
}
