using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace GoQueue.Architecture.Tests.Rules;

/// <summary>Limits the size of a type, including its comments, its nested types and all of its partial declarations.</summary>
internal static class TypeSizes
{
    public const int MaxLines = 800;

    /// <summary>The types that exceed <see cref="MaxLines"/>, with their sizes. Do not add an entry or raise a number.</summary>
    public static readonly Dictionary<string, int> Exceptions = new(StringComparer.Ordinal)
    {
        ["GoQueue.Broker.PartitionLoops.PartitionTable"] = 889,
        ["GoQueue.Client.Producing.PublishLoop"] = 1016,
        ["GoQueue.Consensus.Core.RaftCore"] = 1619,
        ["GoQueue.Consensus.DotNext.DotNextCore"] = 1508,
        ["GoQueue.Consensus.RaftMetadataLog"] = 1994,
        ["GoQueue.History.Mutation.HistoryMutator"] = 839,
        ["GoQueue.Metadata.MetadataState"] = 1574,
        ["GoQueue.Replication.PartitionReplica"] = 1006,
        ["GoQueue.Storage.PartitionLog"] = 2390,
    };

    /// <summary>Counts lines by full type name. The top-level statements of a file count as one type, named after the file.</summary>
    public static Dictionary<string, int> Measure(IEnumerable<(string Path, string Text)> files) =>
        files
            .SelectMany(static file => Declarations(file.Path, file.Text))
            .GroupBy(static part => part.Name, static part => part.Lines)
            .ToDictionary(static type => type.Key, static type => type.Sum());

    public static IEnumerable<string> Violations(Dictionary<string, int> sizes, Dictionary<string, int> exceptions)
    {
        foreach ((string type, int lines) in sizes)
        {
            int limit = exceptions.GetValueOrDefault(type, MaxLines);
            if (lines > limit)
            {
                yield return $"{type} has {lines} lines, but its limit is {limit}: extract a class that owns part of its state";
            }
        }

        foreach (string type in exceptions.Keys.Where(type => sizes.GetValueOrDefault(type) <= MaxLines))
        {
            yield return $"{type} no longer exceeds {MaxLines} lines: remove its exception";
        }
    }

    private static IEnumerable<(string Name, int Lines)> Declarations(string path, string text)
    {
        SyntaxNode root = CSharpSyntaxTree.ParseText(text).GetRoot();
        return from node in root.DescendantNodes(static parent => parent is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax)
            where node is BaseTypeDeclarationSyntax or GlobalStatementSyntax
            let name = node is BaseTypeDeclarationSyntax { Parent: BaseNamespaceDeclarationSyntax scope } type
                ? $"{scope.Name}.{type.Identifier}"
                : path
            select (name, node.ToFullString().AsSpan().Count('\n'));
    }
}
