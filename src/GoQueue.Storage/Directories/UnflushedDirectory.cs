namespace GoQueue.Storage.Directories;

/// <summary>
/// A directory wrapper that skips all flushes. The caller must later call <see cref="ILogDirectory.SyncTree"/> on an ancestor. Use it only
/// for new files that are closed before that call.
/// </summary>
internal sealed class UnflushedDirectory(ILogDirectory directory) : ILogDirectory
{
    public string Path => directory.Path;

    public long AvailableBytes => directory.AvailableBytes;

    public IReadOnlyList<LogDirectoryEntry> List() => directory.List();

    public bool Exists(string name) => directory.Exists(name);

    public ILogFile Create(string name) => new Unflushed(directory.Create(name));

    public ILogFile Open(string name, bool writable) => new Unflushed(directory.Open(name, writable));

    public void Rename(string from, string to) => directory.Rename(from, to);

    public void Delete(string name) => directory.Delete(name);

    public void Sync()
    {
        // Deferred to SyncTree.
    }

    public ILogDirectory Subdirectory(string name) => new UnflushedDirectory(directory.Subdirectory(name));

    public void DeleteSubdirectory(string name) => directory.DeleteSubdirectory(name);

    public IDisposable Lock(string name) => directory.Lock(name);

    private sealed class Unflushed(ILogFile file) : ILogFile
    {
        public long Length => file.Length;

        public int Read(long position, Span<byte> destination) => file.Read(position, destination);

        public void Write(long position, ReadOnlySpan<byte> data) => file.Write(position, data);

        public void Write(long position, IReadOnlyList<ReadOnlyMemory<byte>> data) => file.Write(position, data);

        public void Reserve(long length) => file.Reserve(length);

        public void Flush()
        {
            // Deferred to SyncTree.
        }

        public void SetLength(long length) => file.SetLength(length);

        public void Dispose() => file.Dispose();
    }
}
