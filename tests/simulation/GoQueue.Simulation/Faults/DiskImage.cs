using GoQueue.Simulation.World;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Faults;

/// <summary>A copy of the files of a disk, which a fault changes and writes back.</summary>
internal sealed class DiskImage
{
    private readonly SortedDictionary<string, byte[]> files = new(StringComparer.Ordinal);

    public static DiskImage Of(ILogDirectory root)
    {
        DiskImage image = new();
        image.Read(root, "");
        return image;
    }

    /// <summary>Deletes, truncates or corrupts the files of one kind, or deletes one directory. Returns a description.</summary>
    public string Damage(SeededStream random)
    {
        bool isRecords = random.Coin(); // most kinds of file are only hints
        IGrouping<string, string> kind = random.Pick([
            .. files.Keys.GroupBy(KindOf).Where(some => !isRecords || Path.GetExtension(some.Key) is ".log" or ".frames"),
        ]);
        string[] paths = random.Coin() ? [.. kind] : [random.Pick([.. kind])];
        int method = random.Below(4);
        foreach (string path in paths.Where(files.ContainsKey))
        {
            int written = files[path].AsSpan().LastIndexOfAnyExcept((byte)0) + 1; // preallocated space holds no data
            switch (method)
            {
                case 0:
                    files.Remove(path);
                    break;
                case 1:
                    DeleteDirectoryOf(path);
                    break;
                case 2 when written > 0:
                    files[path] = files[path][..random.Below(written)];
                    break;
                case 3 when written > 0:
                    files[path][random.Below(written)] ^= (byte)(1 << random.Below(8));
                    break;
            }
        }

        string[] methods = ["deleted", "deleted with the directory", "truncated", "corrupt"];
        return $"{paths.Length} of {kind.Key} {methods[method]}";
    }

    /// <summary>Replaces everything on the disk.</summary>
    public void WriteTo(ILogDirectory root)
    {
        foreach (LogDirectoryEntry entry in root.List())
        {
            root.Delete(entry.Name);
        }

        foreach ((string path, byte[] bytes) in files)
        {
            string[] names = path.Split('/');
            ILogDirectory directory = names[..^1].Aggregate(root, static (parent, name) => parent.Subdirectory(name));
            using ILogFile file = directory.Create(names[^1]);
            file.Write(0, bytes);
            file.Flush();
        }

        root.SyncTree();
    }

    /// <summary>Returns the top directory with the extension, or else with the first word of the name.</summary>
    private static string KindOf(string path)
    {
        string[] names = path.Split('/');
        return (names.Length > 1 ? names[0] + "/" : "")
            + (Path.HasExtension(path) ? "*" + Path.GetExtension(path) : names[^1].Split('-')[0]);
    }

    private void DeleteDirectoryOf(string path)
    {
        string prefix = path.Contains('/') ? path[..(path.LastIndexOf('/') + 1)] : path;
        foreach (string inside in files.Keys.Where(other => other.StartsWith(prefix, StringComparison.Ordinal)).ToArray())
        {
            files.Remove(inside);
        }
    }

    private void Read(ILogDirectory directory, string prefix)
    {
        foreach (LogDirectoryEntry entry in directory.List())
        {
            if (entry.IsDirectory)
            {
                Read(directory.Subdirectory(entry.Name), $"{prefix}{entry.Name}/");
                continue;
            }

            using ILogFile file = directory.Open(entry.Name, writable: false);
            byte[] bytes = new byte[file.Length];
            file.Read(0, bytes);
            files.Add(prefix + entry.Name, bytes);
        }
    }
}
