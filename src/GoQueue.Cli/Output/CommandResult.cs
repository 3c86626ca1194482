using System.Text.Json.Nodes;

namespace GoQueue.Cli.Output;

/// <summary>A command's result as both a structured document (JSON, YAML) and human-readable tables.</summary>
internal sealed record CommandResult(JsonNode Document, params ResultTable[] Tables);
