using Xunit;

namespace GoQueue.Testing;

/// <summary>Compares a public contract with its recorded form in <c>tests/contracts</c>. <c>make contracts</c> records it again.</summary>
public static class ContractSnapshot
{
    private const int MaxLinesShown = 30;

    public static void Verify(string name, string actual)
    {
        string file = Path.Combine(FindFolder(), name);
        string current = actual.ReplaceLineEndings("\n").TrimEnd('\n') + "\n";
        if (Environment.GetEnvironmentVariable("GOQUEUE_RECORD_CONTRACTS") == "1")
        {
            File.WriteAllText(file, current);
            return;
        }

        if (Difference(File.ReadAllText(file), current) is { } difference)
        {
            Assert.Fail(
                $"The contract tests/contracts/{name} has changed:\n{difference}\n"
                    + "Whatever worked in an earlier release must keep working. If this change keeps that promise, run `make contracts`."
            );
        }
    }

    /// <summary>The lines between the common start and the common end of the two texts; null if the texts are equal.</summary>
    public static string? Difference(string recorded, string current)
    {
        string[] before = recorded.Split('\n');
        string[] after = current.Split('\n');
        int start = before.AsSpan().CommonPrefixLength(after);
        if (start == before.Length && start == after.Length)
        {
            return null;
        }

        int end = Enumerable.Range(1, Math.Min(before.Length, after.Length) - start).TakeWhile(i => before[^i] == after[^i]).Count();
        return string.Join(
            '\n',
            [
                $"from line {start + 1}",
                .. before[start..^end].Take(MaxLinesShown).Select(static line => "- " + line),
                .. after[start..^end].Take(MaxLinesShown).Select(static line => "+ " + line),
            ]
        );
    }

    private static string FindFolder()
    {
        DirectoryInfo? folder = new(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "GoQueue.Raft.sln")))
        {
            folder = folder.Parent;
        }

        string root = folder?.FullName ?? throw new DirectoryNotFoundException("The tests run outside the repository.");
        return Path.Combine(root, "tests", "contracts");
    }
}
