namespace GoQueue.Cli.Hosting;

/// <summary>Determines how suggested commands invoke this program: by name if it is on the PATH, otherwise by path.</summary>
internal static class ProgramName
{
    private const string DefaultName = "goqueue";

    public static string Find(CliEnvironment environment) =>
        Find(Environment.ProcessPath ?? DefaultName, Environment.CurrentDirectory, environment.Variable("PATH") ?? string.Empty);

    /// <param name="program">
    /// The running executable. If it is not named goqueue (for example, the dotnet host), the default name is used.
    /// </param>
    /// <param name="folder">The current directory.</param>
    /// <param name="path">The value of PATH.</param>
    internal static string Find(string program, string folder, string path)
    {
        if (
            Path.GetFileNameWithoutExtension(program) != DefaultName
            || path.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
                .Select(place => Path.Combine(place, Path.GetFileName(program)))
                .FirstOrDefault(File.Exists) == program
        )
        {
            return DefaultName;
        }

        string near = Path.GetRelativePath(folder, program);
        string shown =
            near.StartsWith("..", StringComparison.Ordinal) ? program
            : near == Path.GetFileName(near) ? "./" + near
            : near;
        return shown.Contains(' ', StringComparison.Ordinal) ? $"'{shown}'" : shown;
    }
}
