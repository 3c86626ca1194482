using System.Text.RegularExpressions;

namespace GoQueue.Architecture.Tests.Rules;

/// <summary>Documents exist, can be found, and do not point into the void.</summary>
internal static partial class Documents
{
    public const string Architecture = "docs/internals/architecture.md";
    public const string DeliveryChecks = "docs/internals/testing/delivery-checks.md";

    public static IEnumerable<string> MissingReadmes(IReadOnlyCollection<string> files) =>
        files
            .Where(file => file.StartsWith("src/", StringComparison.Ordinal) && file.EndsWith(".csproj", StringComparison.Ordinal))
            .Select(file => Path.GetDirectoryName(file)! + "/README.md")
            .Where(readme => !files.Contains(readme))
            .Select(readme => $"{readme} is missing: purpose, surface, main types, invariants, on a page");

    public static IEnumerable<string> UnlinkedInternals(IEnumerable<string> files, string architecture)
    {
        HashSet<string> targets = [.. Targets(architecture)];
        return files
            .Where(file => file.StartsWith("docs/internals/", StringComparison.Ordinal) && file.EndsWith(".md", StringComparison.Ordinal))
            .Where(file => file != Architecture && !targets.Contains(file["docs/internals/".Length..]))
            .Select(file => $"{file} is not linked from {Architecture}");
    }

    /// <summary>Relative links of a document that lead to nothing.</summary>
    public static IEnumerable<string> DeadLinks(string file, string text, IReadOnlyCollection<string> files)
    {
        string folder = Path.GetDirectoryName(file)!.Replace('\\', '/');
        foreach (
            string target in Targets(text)
                .Where(target =>
                    !target.Contains("://", StringComparison.Ordinal) && !target.StartsWith("mailto:", StringComparison.Ordinal)
                )
        )
        {
            string path = Path.GetRelativePath(".", Path.Combine(folder, target)).Replace('\\', '/').TrimEnd('/');
            if (target.Length > 0 && !files.Contains(path) && !files.Any(known => known.StartsWith(path + "/", StringComparison.Ordinal)))
            {
                yield return $"{file} links to {target}, which is not there";
            }
        }
    }

    /// <summary>Tests that a document names, as <c>ClassTests.Name</c>, and that are in no file of that name.</summary>
    public static IEnumerable<string> MissingTests(
        string file,
        string text,
        IReadOnlyCollection<string> files,
        Func<string, string> read
    ) =>
        Tests()
            .Matches(text)
            .Where(match =>
                !files.Any(test =>
                    Path.GetFileNameWithoutExtension(test) == match.Groups[1].Value
                    && read(test).Contains($" {match.Groups[2].Value}(", StringComparison.Ordinal)
                )
            )
            .Select(match => $"{file} names {match.Value}, which is not there");

    /// <summary>Rules of groups (G), queues (Q) and key ranges (Z) that the table of their tests leaves out.</summary>
    public static IEnumerable<string> RulesWithoutTest(string rules, string table) =>
        DeliveryRules()
            .Matches(rules)
            .Where(rule => !table.Contains(rule.Value, StringComparison.Ordinal))
            .Select(rule => $"{DeliveryChecks} has no row for {rule.Groups["id"].Value}");

    /// <summary>A decision record says context, choice and consequences.</summary>
    public static IEnumerable<string> IncompleteDecision(string file, string text) =>
        new[] { "## Context", "## Choice", "## Consequences" }
            .Where(heading => !text.Contains("\n" + heading + "\n", StringComparison.Ordinal))
            .Select(heading => $"{file} has no '{heading}'");

    private static IEnumerable<string> Targets(string text) => Links().Matches(text).Select(match => match.Groups[1].Value.Split('#')[0]);

    [GeneratedRegex(@"`(\w+(?:Tests|Contract))\.(\w+)`")]
    private static partial Regex Tests();

    [GeneratedRegex(@"^\| (?<id>[GQZ]\d+) \|", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex DeliveryRules();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Links();
}
