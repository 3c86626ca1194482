using GoQueue.Architecture.Tests.Reading;
using GoQueue.Architecture.Tests.Rules;

namespace GoQueue.Architecture.Tests;

/// <summary>Rules over the text of what is tracked.</summary>
public sealed class SourceTextTests
{
    private static readonly string[] BinaryEndings = [".bin", ".binpb", ".golden", ".png", ".ico", ".gz", ".xz", ".snappy", ".woff2"];

    [Fact]
    public void Tracked_files_hold_no_registry_addresses_and_no_folders_of_a_machine() =>
        Check.None(
            Repository
                .Files.Where(file => !BinaryEndings.Contains(Path.GetExtension(file)))
                .SelectMany(file => SourceText.MachineTraces(file, Repository.Read(file)))
        );

    [Fact]
    public void No_test_is_skipped() =>
        Check.None(Repository.CSharp("tests").SelectMany(file => SourceText.SkippedTests(file, Repository.Read(file))));

    [Fact]
    public void No_build_output_is_tracked() =>
        Check.None(
            Repository.Files.Where(file =>
                file.Split('/').SkipLast(1).Any(folder => folder is "bin" or "obj" or "node_modules" or "TestResults")
            )
        );

    [Fact]
    public void The_files_are_listed_without_git_too()
    {
        HashSet<string> walked = [.. Repository.Walk()];

        Check.None(Repository.CSharp("src").Append("Makefile").Append(".ci/run").Where(file => !walked.Contains(file)));
        Check.None(walked.Where(static file => file.Split('/').Any(static folder => folder is "obj" or ".git" or "node_modules")));
    }

    /// <summary>ADR 0015: faults are planted in the processes of tests only.</summary>
    [Fact]
    public void Deliberate_bugs_are_switched_on_and_planted_by_tests_only()
    {
        Check.None(
            Repository
                .Files.Where(file =>
                    Path.GetExtension(file) is ".csproj" or ".props" or ".targets" or ".json"
                    && !file.StartsWith("tests/", StringComparison.Ordinal)
                )
                .SelectMany(file => SourceText.BugSwitches(file, Repository.Read(file)))
        );
        Check.None(
            Repository
                .CSharp("src")
                .Concat(Repository.CSharp("chaos"))
                .SelectMany(file => SourceText.PlantedBugs(file, Repository.Read(file)))
        );
        Assert.NotEmpty(SourceText.BugSwitches("tests/Directory.Build.props", Repository.Read("tests/Directory.Build.props")));
    }

    [Fact]
    public void Packages_have_one_exact_version_and_no_reader_makes_types_by_name()
    {
        Check.None(
            Repository
                .Files.Where(static file => Path.GetExtension(file) is ".csproj" or ".props" or ".targets")
                .SelectMany(file => SourceText.LooseVersions(file, Repository.Read(file)))
        );
        Check.None(Repository.CSharp("src").SelectMany(file => SourceText.UnsafeReaders(file, Repository.Read(file))));
    }

    [Fact]
    public void Dictionaries_that_others_change_are_copied_whole() =>
        Check.None(
            Repository
                .CSharp("src")
                .Concat(Repository.CSharp("chaos"))
                .SelectMany(file => SourceText.CopiesOfChangingDictionaries(file, Repository.Read(file)))
        );

    // The rules can fail:

    [Fact]
    public void A_careless_copy_of_a_changing_dictionary_is_seen()
    {
        const string Field = "private readonly ConcurrentDictionary<(int, string), List<int>> open = new();\n";
        Assert.NotEmpty(SourceText.CopiesOfChangingDictionaries("x", Field + "open.OrderBy(static one => one.Key)"));
        Assert.NotEmpty(SourceText.CopiesOfChangingDictionaries("x", Field + "return [.. open];"));
        Assert.NotEmpty(SourceText.CopiesOfChangingDictionaries("x", Field + "open\n    .ToList()"));
        Assert.Empty(SourceText.CopiesOfChangingDictionaries("x", Field + "open.ToArray().OrderBy(static one => one.Key)"));
    }

    [Fact]
    public void A_loose_version_and_an_unsafe_reader_are_seen()
    {
        Assert.NotEmpty(SourceText.LooseVersions("Directory.Packages.props", "<PackageVersion Include=\"A\" Version=\"1.*\" />"));
        Assert.NotEmpty(SourceText.LooseVersions("src/A/A.csproj", "<PackageReference Include=\"A\" Version=\"1.0.0\" />"));
        Assert.NotEmpty(SourceText.UnsafeReaders("x", "new BinaryFormatter()"));
    }

    [Theory]
    [InlineData("new ReplicaOptions { MaxLag = lag, Bugs = DeliberateBugs.AckBeforeFlush }")]
    [InlineData("options with { Faults = RaftFaults.CountBeforeFlush }")]
    public void A_planted_bug_is_seen(string text) => Assert.NotEmpty(SourceText.PlantedBugs("x", text));

    [Theory]
    [InlineData("https://registry", ".npmjs.org/kafkajs")]
    [InlineData("https://api", ".nuget.org/v3/index.json")]
    [InlineData("read /ro", "ot/.config/x")]
    [InlineData("cd /wo", "rk/main")]
    [InlineData("\"/ho", "me/ann/go\"")]
    public void A_trace_of_a_machine_is_seen(string first, string second) => Assert.NotEmpty(SourceText.MachineTraces("x", first + second));

    [Theory]
    [InlineData("https://example.org/work/item")]
    [InlineData("/v1/topics/orders/publish")]
    [InlineData("src/root/file")]
    public void An_ordinary_path_is_no_trace(string text) => Assert.Empty(SourceText.MachineTraces("x", text));

    [Fact]
    public void A_skipped_test_is_seen() => Assert.NotEmpty(SourceText.SkippedTests("x", "    [Fa" + "ct(Skip = \"later\")]"));
}
