using GoQueue.Core.Text;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace GoQueue.Yaml;

// Parses a user's YAML file.
internal static class YamlDocuments
{
    private const int MaxDepth = 32;
    private const int MaxNodes = 100_000;

    // Returns the first syntax error with its line, or null on success.
    public static (int Line, string Text)? Load(string text, YamlStream yaml) =>
        Parse(text, yaml) is { } error ? (SyntaxErrorLine.Find(text, static part => Parse(part, [])), error) : null;

    private static string? Parse(string text, YamlStream yaml)
    {
        try
        {
            CheckSize(text);
            using StringReader reader = new(text);
            yaml.Load(reader);
            return null;
        }
        catch (YamlException error)
        {
            return error.InnerException?.Message ?? error.Message;
        }
        catch (InvalidOperationException)
        {
            return "a bracket or brace is not closed";
        }
    }

    // The library builds its tree recursively, and every visitor of the tree expands its aliases.
    private static void CheckSize(string text)
    {
        using StringReader reader = new(text);
        Parser parser = new(reader);
        Stack<(AnchorName Anchor, int NodesBefore)> open = new();
        Dictionary<AnchorName, int> sizes = [];
        int nodes = 0;
        while (parser.MoveNext())
        {
            switch (parser.Current)
            {
                case AnchorAlias alias when open.Any(one => one.Anchor == alias.Value):
                    throw new YamlException($"the alias *{alias.Value} contains itself");
                case AnchorAlias alias:
                    nodes += sizes.GetValueOrDefault(alias.Value, 1);
                    break;
                case NodeEvent start and (MappingStart or SequenceStart):
                    open.Push((start.Anchor, nodes++));
                    break;
                case MappingEnd or SequenceEnd when open.TryPop(out (AnchorName Anchor, int NodesBefore) ended):
                    sizes[ended.Anchor] = nodes - ended.NodesBefore;
                    break;
                default:
                    nodes++;
                    break;
            }

            if (open.Count > MaxDepth || nodes > MaxNodes)
            {
                throw new YamlException($"the limit is {MaxDepth} levels of nesting, and {MaxNodes} keys and values with aliases expanded");
            }
        }
    }
}
