using GoQueue.Architecture.Tests.Reading;
using GoQueue.Architecture.Tests.Rules;

namespace GoQueue.Architecture.Tests;

/// <summary>Documents exist, can be found from the map, and link to what is there.</summary>
public sealed class DocumentTests
{
    private static readonly HashSet<string> Files = [.. Repository.Files];

    [Fact]
    public void Every_project_has_a_readme() => Check.None(Documents.MissingReadmes(Files));

    [Fact]
    public void Every_format_description_is_linked_from_the_map() =>
        Check.None(Documents.UnlinkedInternals(Files, Repository.Read(Documents.Architecture)));

    [Fact]
    public void Links_between_documents_lead_somewhere() =>
        Check.None(
            Files
                .Where(file => file.EndsWith(".md", StringComparison.Ordinal))
                .SelectMany(file => Documents.DeadLinks(file, Repository.Read(file), Files))
        );

    [Fact]
    public void Tests_that_documents_name_are_there()
    {
        string[] tests = [.. Repository.CSharp("tests")];
        Check.None(
            Files
                .Where(static file => file.StartsWith("docs/", StringComparison.Ordinal) && file.EndsWith(".md", StringComparison.Ordinal))
                .SelectMany(file => Documents.MissingTests(file, Repository.Read(file), tests, Repository.Read))
        );
    }

    [Fact]
    public void Every_rule_of_delivery_has_a_test() =>
        Check.None(Documents.RulesWithoutTest(Repository.Read("docs/internals/rules.md"), Repository.Read(Documents.DeliveryChecks)));

    [Fact]
    public void Every_decision_record_says_context_choice_and_consequences() =>
        Check.None(
            Files
                .Where(file => file.StartsWith("docs/adr/0", StringComparison.Ordinal))
                .SelectMany(file => Documents.IncompleteDecision(file, Repository.Read(file)))
        );

    [Fact]
    public void What_a_newcomer_looks_for_is_there() =>
        Check.None(
            new[]
            {
                "README.md",
                "CONTRIBUTING.md",
                "CHANGELOG.md",
                "LICENSE",
                "Makefile",
                ".ci/run",
                Documents.Architecture,
                "docs/internals/development.md",
                "docs/benchmarks.md",
            }.Where(file => !Files.Contains(file))
        );

    // The rules can fail:

    [Fact]
    public void A_missing_readme_is_seen() => Assert.NotEmpty(Documents.MissingReadmes(["src/GoQueue.New/GoQueue.New.csproj"]));

    [Fact]
    public void An_unlinked_format_is_seen()
    {
        Assert.NotEmpty(Documents.UnlinkedInternals(["docs/internals/segment.md"], "see [batch](batch.md)"));
        Assert.Empty(Documents.UnlinkedInternals(["docs/internals/batch.md"], "see [batch](batch.md#header)"));
    }

    [Fact]
    public void A_dead_link_is_seen()
    {
        string[] files = ["docs/a.md", "docs/adr/0001-x.md"];

        Assert.NotEmpty(Documents.DeadLinks("docs/a.md", "[x](b.md)", files));
        Assert.Empty(
            Documents.DeadLinks("docs/a.md", "[x](adr/0001-x.md) [folder](adr/) [web](https://example.org/x) [here](#top)", files)
        );
        Assert.Empty(Documents.DeadLinks("docs/adr/0001-x.md", "[up](../a.md)", files));
    }

    [Fact]
    public void A_missing_test_is_seen()
    {
        Assert.NotEmpty(Documents.MissingTests("x", "`SomeTests.Here`", ["tests/A/SomeTests.cs"], static _ => "void There()"));
        Assert.Empty(Documents.MissingTests("x", "`SomeTests.There`", ["tests/A/SomeTests.cs"], static _ => "void There()"));
    }

    [Fact]
    public void A_rule_without_a_test_is_seen()
    {
        Assert.Single(Documents.RulesWithoutTest("| G1 | a |\n| G10 | b |\n| R1 | c |\n", "| G10 | x | y |"));
    }

    [Fact]
    public void A_decision_without_consequences_is_seen() =>
        Assert.Single(Documents.IncompleteDecision("x", "# 9\n\n## Context\n\nwhy\n\n## Choice\n\nthis\n"));
}
