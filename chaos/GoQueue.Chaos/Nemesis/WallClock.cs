using GoQueue.Chaos.Machine;
using GoQueue.Harness;

namespace GoQueue.Chaos.Nemesis;

/// <summary>Compiles the preload library (<c>wallclock.c</c>) that skews a node's wall clock according to a file.</summary>
internal static class WallClock
{
    public const string Compiler = "cc";

    private const string Source = "wallclock.c";

    /// <summary>Compiles the library and returns its path.</summary>
    /// <exception cref="HarnessException">It does not compile here.</exception>
    public static async Task<string> CompileAsync(string folder)
    {
        using StreamReader source = new(typeof(WallClock).Assembly.GetManifestResourceStream(Source)!);
        string library = Path.Combine(folder, "wallclock.so");
        ToolResult compiled = await Tool.FeedAsync(
            Compiler,
            await source.ReadToEndAsync(),
            "-O2",
            "-shared",
            "-fPIC",
            "-o",
            library,
            "-x",
            "c",
            "-",
            "-ldl"
        );
        return compiled.IsOk
            ? library
            : throw new HarnessException($"the library for clock faults does not compile: {compiled.Errors.Trim()}");
    }

    /// <summary>Returns the environment variables that enable the library.</summary>
    /// <param name="library">The path returned by <see cref="CompileAsync"/>.</param>
    /// <param name="file">Seconds and speed: <c>+30 x1.0</c>. Read once a second.</param>
    public static IReadOnlyDictionary<string, string> Variables(string library, string file) =>
        new Dictionary<string, string> { ["LD_PRELOAD"] = library, ["WALL_CLOCK_FILE"] = file };
}
