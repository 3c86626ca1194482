namespace GoQueue.Storage.Directories;

/// <summary>
/// A second copy of a small file that rarely changes and without which a node cannot start. Readers use the copy only if the file is
/// missing or corrupt. A writer calls <see cref="Discard"/> before it replaces the file, so the copy is never outdated.
/// </summary>
/// <param name="isIntact">Returns whether the contents of a file are valid.</param>
public sealed class SpareCopy(ILogDirectory directory, string name, Func<byte[], bool> isIntact)
{
    public const string Suffix = ".copy";

    private const int MaxSize = 16 << 20;

    private readonly string copyName = name + Suffix;

    /// <summary>Returns the name of the file to read. If neither file is intact, that is the original, which may not exist.</summary>
    public string Choose() => ReadIntact(name) is null && ReadIntact(copyName) is not null ? copyName : name;

    /// <summary>Creates the copy, or repairs one file from the other.</summary>
    /// <returns>The path of the file that was corrupt or lost; null if there was none.</returns>
    public string? Repair()
    {
        (byte[]? original, byte[]? copy) = (ReadIntact(name), ReadIntact(copyName));
        if (original is null && copy is not null)
        {
            Write(name, copy);
            return $"{directory.Path}/{name}";
        }

        if (original is null || (copy is not null && copy.AsSpan().SequenceEqual(original)))
        {
            return null;
        }

        bool wasCorrupt = copy is null && directory.Exists(copyName);
        Write(copyName, original);
        return wasCorrupt ? $"{directory.Path}/{copyName}" : null;
    }

    public void Discard()
    {
        if (directory.Exists(copyName))
        {
            directory.Delete(copyName);
            directory.Sync();
        }
    }

    private byte[]? ReadIntact(string fileName)
    {
        if (!directory.Exists(fileName))
        {
            return null;
        }

        try
        {
            using ILogFile file = directory.Open(fileName, writable: false);
            byte[] bytes = new byte[(int)Math.Min(file.Length, MaxSize)];
            return file.Read(0, bytes) == bytes.Length && isIntact(bytes) ? bytes : null;
        }
        catch (IOException)
        {
            return null; // An unreadable sector is corruption too. If both files fail, the caller's own read reports the error.
        }
    }

    private void Write(string fileName, byte[] bytes)
    {
        string temporary = fileName + ".tmp";
        directory.Delete(temporary);
        using (ILogFile file = directory.Create(temporary))
        {
            file.Write(0, bytes);
            file.Flush();
        }

        directory.Rename(temporary, fileName);
        directory.Sync();
    }
}
