namespace GoQueue.Server.Hosting.DataDirectory;

/// <summary>Examines configured data directories before one of them is claimed.</summary>
internal static class DataPaths
{
    public static bool HoldsNode(string directory) => File.Exists(Path.Combine(directory, DataDirectoryIdentity.FileName));

    public static bool AreSame(string one, string other) => FullPath(one) == FullPath(other);

    public static string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
}
