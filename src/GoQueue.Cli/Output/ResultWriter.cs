using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace GoQueue.Cli.Output;

/// <summary>Prints results on standard output in the chosen format.</summary>
internal sealed class ResultWriter(CommandStreams streams, OutputFormat format, bool color)
{
    // Text that is not ASCII stays readable; nothing here ends up inside HTML.
    internal static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    internal static readonly JsonSerializerOptions OneLine = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public OutputFormat Format => format;

    /// <summary>A closed pipe does not end the command, so that it finishes its work and returns its own exit code.</summary>
    public void Write(CommandResult result) => BrokenPipeException.Ignore(() => Print(result));

    private void Print(CommandResult result)
    {
        if (format == OutputFormat.Table)
        {
            // A table filters its cells itself, and adds the escape sequences of its styles.
            string tables = string.Join('\n', result.Tables.Select(table => table.Render(color)));
            TerminalStream.Unfiltered(streams.Output).Write(Encoding.UTF8.GetBytes(tables));
        }
        else
        {
            streams.WriteText(format == OutputFormat.Json ? result.Document.ToJsonString(Indented) + "\n" : YamlText.Of(result.Document));
        }

        streams.Output.Flush();
    }

    /// <summary>One of many documents: a line of JSON, or a YAML document after <c>---</c>.</summary>
    public void WriteOneOfMany(JsonNode document) =>
        streams.WriteText(format is OutputFormat.Yaml ? "---\n" + YamlText.Of(document) : document.ToJsonString(OneLine) + "\n");
}
