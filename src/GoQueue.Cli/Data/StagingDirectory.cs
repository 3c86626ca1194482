namespace GoQueue.Cli.Data;

/// <summary>Holds the files of an archive temporarily. Disposal deletes the files that remain.</summary>
internal sealed class StagingDirectory(DirectoryInfo directory) : IDisposable
{
    public string Path => directory.FullName;

    /// <summary>Creates a private directory in <c>TMPDIR</c>.</summary>
    public static StagingDirectory CreateTemporary() => new(Directory.CreateTempSubdirectory("goqueue-"));

    public FileSystemInfo[] List() => directory.GetFileSystemInfos();

    public void Dispose()
    {
        if (Directory.Exists(Path))
        {
            directory.Delete(recursive: true);
        }
    }
}
