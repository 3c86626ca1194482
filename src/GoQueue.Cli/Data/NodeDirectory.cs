using GoQueue.Cli.Failures;
using GoQueue.Platform;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Cli.Data;

/// <summary>A node's data directory. The node ignores the subdirectory <see cref="AsideName"/>; all other changes need the node's lock.</summary>
internal sealed class NodeDirectory
{
    private const string AsideName = "set-aside";
    private const string LockName = "node.lock";

    private readonly string root;

    /// <exception cref="CommandFailure">The directory has files, but no node has used it.</exception>
    public NodeDirectory(string path)
    {
        root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (!File.Exists(Path.Combine(root, LockName)) && Contents(root).Length > 0)
        {
            throw CommandFailure.Refused($"{path} is not a data directory: it has no {LockName}", "specify the node's data directory");
        }
    }

    private string Aside => Path.Combine(root, AsideName);

    /// <summary>Returns the full path; the data directory itself for null.</summary>
    public string Resolve(string? relative)
    {
        string path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(relative ?? ".", root));
        return IsWithin(root, path) && path != Path.Combine(root, LockName)
            ? path
            : throw CommandFailure.Usage($"{relative} is not a part of the data in {root}", "specify a path such as metadata");
    }

    public bool IsAside(string path) => IsWithin(Aside, path);

    /// <summary>The entries of a directory, without those that are not the node's data. Files are first.</summary>
    public FileSystemInfo[] Contents(string directory) =>
        [
            .. new DirectoryInfo(directory)
                .EnumerateFileSystemInfos()
                .Where(entry => directory != root || entry.Name is not (AsideName or LockName or "lost+found" or ".cache"))
                .OrderBy(static entry => entry is DirectoryInfo),
        ];

    /// <summary>Keeps the node from starting until the result is disposed.</summary>
    /// <exception cref="CommandFailure">The node is running.</exception>
    public SafeFileHandle Lock()
    {
        SafeFileHandle? handle = null;
        try
        {
            handle = File.OpenHandle(Path.Combine(root, LockName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            return NativeFiles.TryLock(handle) ? handle : throw new IOException("another process holds the lock");
        }
        catch (IOException failure)
        {
            handle?.Dispose();
            throw CommandFailure.Refused(
                $"cannot lock {root}: {failure.Message}",
                "stop the node, or restart it in maintenance mode",
                failure
            );
        }
    }

    /// <summary>Returns the new path. The node's identity moves first, so the node does not start after an interrupted move.</summary>
    public string SetAside(string path)
    {
        if (IsAside(path) || !Path.Exists(path))
        {
            throw CommandFailure.Refused($"{path} does not exist or is already set aside", "list the files with `goqueue data list`");
        }

        using SafeFileHandle held = Lock();
        string target = CreateAside().FullName;
        MoveInto(target, path == root ? Contents(root) : [new FileInfo(path)]);
        Flush(target, Aside, root, path == root ? root : Path.GetDirectoryName(path)!);
        return path == root ? target : Path.Combine(target, Path.GetFileName(path));
    }

    /// <summary>The files appear only after the whole archive is on the disk. The node's identity appears last.</summary>
    public async Task ImportAsync(string path, Stream archive, CancellationToken cancel)
    {
        using SafeFileHandle? held = IsAside(path) ? null : Lock();
        if (path == root ? Contents(root).Length > 0 : Path.Exists(path))
        {
            throw CommandFailure.Refused($"{path} already has data", "move it away with `goqueue data set-aside`");
        }

        using StagingDirectory staging = new(CreateAside());
        await DirectoryArchive.ExtractAsync(archive, staging.Path, cancel);
        File.Delete(Path.Combine(staging.Path, LockName));
        foreach (string file in Directory.EnumerateFiles(staging.Path, "*", SearchOption.AllDirectories))
        {
            using SafeFileHandle handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write);
            NativeFiles.Flush(handle);
        }

        Flush([staging.Path, .. Directory.EnumerateDirectories(staging.Path, "*", SearchOption.AllDirectories)]);
        if (path == root)
        {
            MoveInto(root, Enumerable.Reverse(Contents(staging.Path)));
            Flush(root);
        }
        else
        {
            Directory.Move(staging.Path, path);
            Flush(Path.GetDirectoryName(path)!);
        }
    }

    private static bool IsWithin(string directory, string path) =>
        path == directory || path.StartsWith(directory + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    private static void MoveInto(string directory, IEnumerable<FileSystemInfo> entries)
    {
        foreach (FileSystemInfo entry in entries)
        {
            Directory.Move(entry.FullName, Path.Combine(directory, entry.Name)); // also moves a file
        }
    }

    private static void Flush(params string[] directories)
    {
        foreach (string directory in directories)
        {
            using SafeFileHandle? handle = NativeFiles.OpenDirectory(directory);
            if (handle is not null)
            {
                NativeFiles.FlushDirectory(handle, isWholeFileSystem: false);
            }
        }
    }

    private DirectoryInfo CreateAside()
    {
        string path = Enumerable
            .Range(1, int.MaxValue)
            .Select(number => Path.Combine(Aside, $"{number}"))
            .First(static one => !Path.Exists(one));
        FilePermissions.CreatePrivateDirectory(path);
        return new DirectoryInfo(path);
    }
}
