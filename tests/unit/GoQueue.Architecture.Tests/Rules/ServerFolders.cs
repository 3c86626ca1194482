using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace GoQueue.Architecture.Tests.Rules;

/// <summary>
/// The dependencies between the folders of <c>GoQueue.Server</c>. Namespaces follow folders, so a file can reach another folder only
/// through a using directive or a qualified name. The rule reads source text, because constants leave no trace in compiled code.
/// </summary>
internal static class ServerFolders
{
    private const string Root = "GoQueue.Server";
    private const string Api = "Api";

    /// <summary>A top-level folder may depend only on those before it. The empty name is the root folder, with <c>Program</c>.</summary>
    private static readonly string[] Layers =
    [
        "Errors",
        "Configuration",
        "Runtime",
        "Observability",
        "Security",
        "Peers",
        "Protocols",
        Api,
        "Hosting",
        "",
    ];

    /// <summary>The namespaces from which a qualified name can start.</summary>
    private static readonly string[] Scopes = ["", "GoQueue.", $"{Root}.", $"{Root}.{Api}."];

    /// <param name="sources">Each C# file, with its path relative to the project.</param>
    public static IEnumerable<string> Violations(IEnumerable<(string Path, string Text)> sources)
    {
        SourceFile[] files =
        [
            .. sources.Select(static source => new SourceFile(source.Path, CSharpSyntaxTree.ParseText(source.Text).GetRoot())),
        ];
        Dictionary<string, SourceFile> owners = new(StringComparer.Ordinal);
        foreach (SourceFile file in files.Where(static file => file.Layer.Length > 0))
        {
            foreach (string name in file.DeclaredNames())
            {
                owners[name] = file;
            }
        }

        (SourceFile From, SourceFile To)[] uses =
        [
            .. from file in files
            from name in file.UsedNames()
            where owners.ContainsKey(name) && owners[name].Folder != file.Folder
            select (file, owners[name]),
        ];
        ILookup<string, string> features = uses.Where(static use => use.From.Layer == Api && use.To.Layer == Api)
            .ToLookup(static use => use.From.Folder, static use => use.To.Folder, StringComparer.Ordinal);
        return
        [
            .. files.Select(Misplaced).OfType<string>(),
            .. uses.Where(static use => Array.IndexOf(Layers, use.From.Layer) < Array.IndexOf(Layers, use.To.Layer))
                .Select(static use => $"{use.From.Path} depends on the higher folder {use.To.Folder}"),
            .. uses.Where(use => Reaches(features, use.To.Folder, use.From.Folder, []))
                .Select(static use => $"{use.From.Path} depends on {use.To.Folder}, which closes a cycle"),
        ];
    }

    private static string? Misplaced(SourceFile file) =>
        !Layers.Contains(file.Layer) ? $"{file.Path} is in a folder that {nameof(ServerFolders)} does not list"
        : file.Folder is "" or Api && file.Path != "Program.cs" ? $"{file.Path} must be in a subfolder"
        : file.Layer.Length > 0 && !file.HasNamespaceOfFolder ? $"{file.Path} must be in the namespace {file.Namespace}"
        : null;

    private static bool Reaches(ILookup<string, string> edges, string from, string to, HashSet<string> visited) =>
        from == to || (visited.Add(from) && edges[from].Any(next => Reaches(edges, next, to, visited)));

    private sealed class SourceFile(string path, SyntaxNode syntax)
    {
        public string Path => path;

        public string Layer => Folders.FirstOrDefault("");

        /// <summary>The top-level folder, or the folder of the feature.</summary>
        public string Folder => string.Join('/', Folders.Take(Layer == Api ? 2 : 1));

        public string Namespace => string.Join('.', Folders.Prepend(Root));

        public bool HasNamespaceOfFolder => Namespaces.Select(static space => space.Name.ToString()).SequenceEqual([Namespace]);

        private string[] Folders => path.Split('/')[..^1];

        private IEnumerable<BaseNamespaceDeclarationSyntax> Namespaces => syntax.ChildNodes().OfType<BaseNamespaceDeclarationSyntax>();

        /// <summary>The full names of the file's types, and its namespace followed by <c>.*</c>.</summary>
        public IEnumerable<string> DeclaredNames() =>
            Namespaces
                .SelectMany(static space => space.Members)
                .SelectMany(static type => type.ChildTokens().Where(static token => token.IsKind(SyntaxKind.IdentifierToken)))
                .Select(static token => token.Text)
                .Append("*")
                .Select(name => $"{Namespace}.{name}");

        /// <summary>Every full name that a using directive or a qualified name in the file can stand for.</summary>
        public IEnumerable<string> UsedNames() =>
            from node in syntax.DescendantNodes()
            where node is QualifiedNameSyntax or MemberAccessExpressionSyntax
            let name = node.ToString().Replace("global::", "", StringComparison.Ordinal).Split('<')[0]
            from scope in Scopes
            from suffix in node.Parent is UsingDirectiveSyntax ? (string[])["", ".*"] : ["", "Attribute"]
            select scope + name + suffix;
    }
}
