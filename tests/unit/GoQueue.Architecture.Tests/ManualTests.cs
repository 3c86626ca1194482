using GoQueue.Architecture.Tests.Reading;
using GoQueue.Architecture.Tests.Rules;

namespace GoQueue.Architecture.Tests;

/// <summary>The guides stay short, and the pages that earlier releases name still exist.</summary>
public sealed class ManualTests
{
    [Theory]
    [InlineData("docs/start/")]
    [InlineData("docs/build/")]
    [InlineData("docs/clients/")]
    [InlineData("docs/operate/")]
    public void Guides_are_short(string folder) =>
        Check.None(
            Repository
                .Files.Where(file => file.StartsWith(folder, StringComparison.Ordinal) && CountWords(file) > MaxWords(file))
                .Select(file => $"{file} has more than {MaxWords(file)} words; move corner cases to docs/reference")
        );

    [Fact]
    public void The_path_to_production_has_at_most_15000_words()
    {
        string[] path =
        [
            "README.md",
            .. Pages("docs/start", "install getting-started concepts"),
            .. Pages("docs/build", "queues retries dead-letters jobs"),
            .. Pages("docs/clients", "workers hosting"),
            .. Pages("docs/operate", "checklist servers tls cluster authentication permissions monitoring object-store backup upgrading"),
        ];

        Assert.InRange(path.Sum(CountWords), 1, 15_000);
    }

    [Fact]
    public void Pages_that_released_alerts_programs_and_charts_name_exist() =>
        Check.None(
            Pages("docs", "runbook cluster configuration deployment kafka security tiered-storage tracing")
                .Except(Repository.Files, StringComparer.Ordinal)
        );

    private static IEnumerable<string> Pages(string folder, string names) => names.Split(' ').Select(name => $"{folder}/{name}.md");

    private static int CountWords(string file) =>
        Repository.Read(file).Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Length;

    private static int MaxWords(string file) =>
        file switch
        {
            "docs/clients/dotnet.md" => 2500,
            "docs/clients/kafka.md" => 1300,
            _ => 900,
        };
}
