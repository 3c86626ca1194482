using System.ComponentModel;
using System.Diagnostics;
using System.Reflection;
using System.Text.RegularExpressions;

namespace GoQueue.Architecture.Tests.Reading;

/// <summary>The files of the repository that these tests were built from. Paths are relative to its root, with forward slashes.</summary>
internal static class Repository
{
    private static readonly Lazy<IReadOnlyList<string>> Listed = new(List);

    public static string Root { get; } = Metadata("RepositoryRoot");

    /// <summary>Everything git tracks or would add: build output and scratch data are not in it.</summary>
    public static IReadOnlyList<string> Files => Listed.Value;

    /// <summary>Hand-written C# below <paramref name="folder"/>.</summary>
    public static IEnumerable<string> CSharp(string folder) =>
        Files.Where(file => file.StartsWith(folder + "/", StringComparison.Ordinal) && file.EndsWith(".cs", StringComparison.Ordinal));

    public static string Read(string file) => File.ReadAllText(Path.Combine(Root, file));

    public static bool Exists(string file) => File.Exists(Path.Combine(Root, file));

    public static string Metadata(string key) =>
        typeof(Repository).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(attribute => attribute.Key == key).Value!;

    /// <summary>The files that no pattern of the top-level <c>.gitignore</c> excludes.</summary>
    public static IEnumerable<string> Walk()
    {
        Regex[] ignored = [.. Read(".gitignore").Split('\n', StringSplitOptions.RemoveEmptyEntries).Append(".git").Select(PatternOf)];
        return Below(new DirectoryInfo(Root), "");

        IEnumerable<string> Below(DirectoryInfo folder, string prefix) =>
            from entry in folder.EnumerateFileSystemInfos()
            let path = prefix + entry.Name + (entry is DirectoryInfo ? "/" : "")
            where !Array.Exists(ignored, pattern => pattern.IsMatch("/" + path))
            from file in entry is DirectoryInfo inner ? Below(inner, path) : [path]
            select file;
    }

    private static Regex PatternOf(string line) =>
        new($"{(line[0] == '/' ? '^' : '/')}{Regex.Escape(line).Replace(@"\*", "[^/]*", StringComparison.Ordinal)}/?$");

    private static List<string> List() => [.. (ListWithGit() ?? Walk()).Where(Exists).Order(StringComparer.Ordinal)];

    /// <summary>Null if git is not installed or the folder is not a clone that this user owns.</summary>
    private static string[]? ListWithGit()
    {
        ProcessStartInfo start = new("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
        {
            WorkingDirectory = Root,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        // Started from a hook, git passes its own idea of the repository on; ours is the folder.
        foreach (string name in start.Environment.Keys.Where(name => name.StartsWith("GIT_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        try
        {
            using Process git = Process.Start(start)!;
            string output = git.StandardOutput.ReadToEnd();
            git.WaitForExit();
            return git.ExitCode == 0 && output.Length > 0 ? output.Split('\0', StringSplitOptions.RemoveEmptyEntries) : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
