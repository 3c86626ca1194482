using System.Text.RegularExpressions;

namespace GoQueue.Architecture.Tests.Rules;

/// <summary>Rules over the text of tracked files.</summary>
internal static partial class SourceText
{
    /// <summary>Addresses of package registries and folders of somebody's machine do not belong in what others clone.</summary>
    public static IEnumerable<string> MachineTraces(string file, string text) =>
        Traces().Matches(text).Select(match => $"{file} holds '{match.Value}'");

    public static IEnumerable<string> SkippedTests(string file, string text) =>
        Skips().Matches(text).Select(match => $"{file} skips a test ({match.Value}): mend it or delete it");

    public static IEnumerable<string> BugSwitches(string file, string text) =>
        text.Contains("GoQueue.DeliberateBugs", StringComparison.Ordinal)
            ? [$"{file} switches deliberate bugs on: only the hosts of tests do"]
            : [];

    public static IEnumerable<string> PlantedBugs(string file, string text) =>
        Planted().Matches(text).Select(match => $"{file} plants a deliberate bug ('{match.Value}'): only tests do");

    /// <summary>Each package has one version for all projects, and no range: a build gets what was tried.</summary>
    public static IEnumerable<string> LooseVersions(string file, string text) =>
        file == "Directory.Packages.props"
            ? Versions()
                .Matches(text)
                .Where(static match => !Version.TryParse(match.Groups[1].Value, out _))
                .Select(match => $"{file} takes any version of '{match.Groups[1].Value}': name one")
            : OwnVersions()
                .Matches(text)
                .Select(match => $"{file} has a version of its own ({match.Value}): it belongs in Directory.Packages.props");

    /// <summary>What makes objects of types that the bytes name runs the code of whoever wrote the bytes.</summary>
    public static IEnumerable<string> UnsafeReaders(string file, string text) =>
        Unsafe().Matches(text).Select(match => $"{file} uses {match.Value}, which makes whatever the bytes name");

    /// <summary>
    /// LINQ asks such a dictionary for its count and then lets it fill an array: one that changes in between leaves holes in it, or fails.
    /// </summary>
    public static IEnumerable<string> CopiesOfChangingDictionaries(string file, string text) =>
        from dictionary in ConcurrentDictionaries().Matches(text).Select(static match => match.Groups[1].Value).Distinct()
        from copy in Regex.Matches(
            text,
            $@"(?:\b{dictionary}\s*[.](?:Order|OrderBy|OrderByDescending|ToList|Reverse)\b|\[[.][.] ?{dictionary}\])"
        )
        select $"{file} has '{copy.Value}' of a dictionary that others change meanwhile: take its own {dictionary}.ToArray() first";

    [GeneratedRegex(@"\bConcurrentDictionary<[^;=]*>\s+(\w+)\s*[=;]")]
    private static partial Regex ConcurrentDictionaries();

    [GeneratedRegex(@"<PackageVersion [^>]*Version=""([^""]*)""")]
    private static partial Regex Versions();

    [GeneratedRegex(@"<PackageReference [^>]*Version=""[^""]*""")]
    private static partial Regex OwnVersions();

    [GeneratedRegex(@"\b(?:BinaryFormatter|NetDataContractSerializer|SoapFormatter|LosFormatter|TypeNameHandling|JavaScriptSerializer)\b")]
    private static partial Regex Unsafe();

    [GeneratedRegex(@"\b(?:Bugs\s*=\s*\w*DeliberateBugs|Faults\s*=\s*\w*RaftFaults)[.](?!None)\w+")]
    private static partial Regex Planted();

    // Written with classes of one character so that this file does not hold what it looks for.
    [GeneratedRegex(
        @"registry[.]npm|api[.]nuget[.]|deb[.]debian|pypi[.]org/simple|proxy[.]golang|(?<![\w./-])/(?:root|work|home/\w+)/[\w.-]+"
    )]
    private static partial Regex Traces();

    [GeneratedRegex(@"\[(?:Fact|Theory)[^\]]*\bSkip\s*=")]
    private static partial Regex Skips();
}
