using System.Buffers;
using System.IO.Enumeration;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Storage.Directories;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.ObjectStores;

/// <summary>The blocking file operations of <see cref="DirectoryObjectStore"/>. Several processes can share the root.</summary>
internal sealed class ObjectFiles(string root, bool requiresRoot)
{
    /// <summary>Holds the files of running puts. No key starts with a dot.</summary>
    public const string IncompleteDirectory = ".incomplete";

    private const int WriteBytes = 256 << 10;
    private const int MaxRenameAttempts = 20;

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1);

    private volatile bool isRootRequired = requiresRoot;

    /// <summary>Throws if the root has vanished, so that an unmounted share does not look like an empty store.</summary>
    public void CheckRoot()
    {
        bool wasRequired = isRootRequired;
        if (Directory.Exists(root))
        {
            isRootRequired = true;
        }
        else if (wasRequired)
        {
            throw new IOException("the directory is missing or inaccessible; mount or create it, and give the broker's user access");
        }
    }

    public void Write(string key, Stream content)
    {
        PhysicalLogDirectory incomplete = new(Path.Join(root, IncompleteDirectory));
        isRootRequired = true;
        DeleteAbandoned(incomplete.Path);
        string name = Guid.NewGuid().ToString("N");
        byte[] buffer = ArrayPool<byte>.Shared.Rent(WriteBytes);
        try
        {
            using (ILogFile file = incomplete.Create(name))
            {
                for (long position = 0; content.Read(buffer) is > 0 and int count; position += count)
                {
                    // Bypasses the page cache: one large writeback would delay the fsyncs of logs on the same disk.
                    file.WriteThrough(position, [buffer.AsMemory(0, count)]);
                }

                file.SetLength(content.Length);
                file.Flush();
            }

            Publish(Path.Join(incomplete.Path, name), key);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            incomplete.Delete(name);
        }
    }

    /// <summary>Returns null if the object does not exist.</summary>
    public SafeFileHandle? Open(string key)
    {
        try
        {
            return File.OpenHandle(Path.Join(root, key), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            CheckRoot();
            return null;
        }
    }

    public StoredObject[] List(string prefix, string startAfter, int maxKeys)
    {
        StoredObject[] objects = [.. Walk(prefix[..(prefix.LastIndexOf('/') + 1)], prefix, startAfter).Take(maxKeys)];
        CheckRoot();
        return objects;
    }

    /// <summary>Deletes the file and the directories that become empty.</summary>
    public void Delete(string key)
    {
        bool isDeleted = false;
        try
        {
            File.Delete(Path.Join(root, key));
            isDeleted = true;
            foreach (string directory in DirectoriesOf(key))
            {
                Directory.Delete(directory);
            }
        }
        catch (IOException failure) when (isDeleted || failure is DirectoryNotFoundException)
        {
            // A directory has other entries or is already deleted.
        }
    }

    private static void DeleteAbandoned(string directory)
    {
        foreach (FileInfo file in new DirectoryInfo(directory).EnumerateFiles())
        {
            if (file.Exists && DateTime.UtcNow - file.LastWriteTimeUtc > AbandonedAfter)
            {
                file.Delete();
            }
        }
    }

    private void Publish(string source, string key)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                CheckRoot();
                PhysicalLogDirectory parent = new(DirectoriesOf(key).FirstOrDefault(root));
                File.Move(source, Path.Join(parent.Path, Path.GetFileName(key)), overwrite: true);
                break;
            }
            catch (IOException failure) when (attempt < MaxRenameAttempts && failure is not DiskFullException)
            {
                // A concurrent delete can remove the empty directory between the two steps.
            }
        }

        // A concurrent put may have created any of the directories without having synced its parent yet.
        foreach (string directory in DirectoriesOf(key).Append(root))
        {
            new PhysicalLogDirectory(directory).Sync();
        }
    }

    /// <summary>Returns the directories between an object and the root, innermost first.</summary>
    private IEnumerable<string> DirectoriesOf(string key)
    {
        for (int end = key.LastIndexOf('/'); end > 0; end = key.LastIndexOf('/', end - 1))
        {
            yield return Path.Join(root, key.AsSpan(0, end));
        }
    }

    private IEnumerable<StoredObject> Walk(string directory, string prefix, string startAfter)
    {
        foreach (string key in Entries(directory).Where(IsWanted).Order(StringComparer.Ordinal))
        {
            if (key[^1] == '/')
            {
                foreach (StoredObject nested in Walk(key, prefix, startAfter))
                {
                    yield return nested;
                }
            }
            else if (Describe(key) is { } found)
            {
                yield return found;
            }
        }

        bool IsWanted(string key) =>
            key.StartsWith(prefix, StringComparison.Ordinal)
            && (string.CompareOrdinal(key, startAfter) > 0 || (key[^1] == '/' && startAfter.StartsWith(key, StringComparison.Ordinal)))
            && ObjectKey.ValidatePrefix(key) is null;
    }

    /// <summary>Returns null for a deleted file. Does not use <see cref="FileInfo.Exists"/>, which hides I/O errors.</summary>
    private StoredObject? Describe(string key)
    {
        try
        {
            FileInfo file = new(Path.Join(root, key));
            return new StoredObject(key, file.Length, new UnixMillis(new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeMilliseconds()));
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Returns the keys in a directory. A subdirectory ends with a slash, so that it sorts like its objects.</summary>
    private string[] Entries(string directory)
    {
        try
        {
            return
            [
                .. new FileSystemEnumerable<string>(
                    Path.Join(root, directory),
                    (ref FileSystemEntry entry) => string.Concat(directory, entry.FileName, entry.IsDirectory ? "/" : string.Empty),
                    new EnumerationOptions { AttributesToSkip = 0, IgnoreInaccessible = false }
                ),
            ];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }
}
