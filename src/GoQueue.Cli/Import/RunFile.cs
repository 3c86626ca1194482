using System.Runtime.InteropServices;

namespace GoQueue.Cli.Import;

/// <summary>
/// Keeps blocks of offset ranges in a temporary file. A compacted or transactional source can need a range for each message, so the
/// ranges would otherwise make the memory of an import grow with the source.
/// </summary>
internal sealed class RunFile : IDisposable
{
    public const int BlockLength = 512;

    private readonly CopyRun[] cached = new CopyRun[BlockLength];
    private long cachedPosition = -1;
    private FileStream? file;

    /// <summary>Returns the position of the block.</summary>
    public long Append(ReadOnlySpan<CopyRun> block)
    {
        if (file is null)
        {
            file = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0);
            File.Delete(file.Name); // so that a killed import leaves no file
        }

        long position = file.Seek(0, SeekOrigin.End);
        file.Write(MemoryMarshal.AsBytes(block));
        return position;
    }

    /// <summary>The result is valid until the next call.</summary>
    public ReadOnlySpan<CopyRun> Read(long position)
    {
        if (position != cachedPosition)
        {
            file!.Position = cachedPosition = position;
            file.ReadExactly(MemoryMarshal.AsBytes(cached.AsSpan()));
        }

        return cached;
    }

    public void Dispose() => file?.Dispose();
}
