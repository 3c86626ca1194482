namespace GoQueue.Storage.Directories;

/// <summary>
/// An open file with positional reads and writes, which may run concurrently. Nothing is durable before <see cref="Flush"/>.
/// </summary>
public interface ILogFile : IDisposable
{
    /// <summary>The extra buffer space for a direct read, which transfers whole blocks to block-aligned memory.</summary>
    const int ReadThroughSlackBytes = 3 * DirectWriter.BlockBytes;

    long Length { get; }

    /// <summary>Reads up to the end of the file; returns the bytes read, which is less than asked only at the end.</summary>
    int Read(long position, Span<byte> destination);

    /// <summary>
    /// Like <see cref="Read"/>, but may bypass the page cache. Use it for large reads that are unlikely to be cached or needed again.
    /// Returns the location of the data in the buffer.
    /// </summary>
    /// <param name="room">A buffer that is <see cref="ReadThroughSlackBytes"/> longer than the requested length.</param>
    (int Start, int Length) ReadThrough(long position, int length, Span<byte> room) => (0, Read(position, room[..length]));

    void Write(long position, ReadOnlySpan<byte> data);

    /// <summary>Writes the buffers one after the other, in one vectored operation where the platform has one.</summary>
    void Write(long position, IReadOnlyList<ReadOnlyMemory<byte>> data);

    /// <summary>
    /// A vectored write that may bypass the page cache, for appended data that is flushed immediately. It may zero up to 4095 bytes after
    /// the data and extend the file accordingly.
    /// </summary>
    void WriteThrough(long position, IReadOnlyList<ReadOnlyMemory<byte>> data) => Write(position, data);

    /// <summary>
    /// Zero-extends the file to at least <paramref name="length"/> bytes and preallocates the space where supported, so that writes within
    /// it neither run out of disk space nor change the file length. Never shortens the file.
    /// </summary>
    /// <exception cref="DiskFullException">The disk is full. The file length is unchanged.</exception>
    void Reserve(long length);

    /// <summary>Fsyncs the file's data and length.</summary>
    /// <exception cref="FlushFailedException">The fsync failed. The handle must not be used again.</exception>
    void Flush();

    /// <summary>
    /// Hints that the range should be evicted from the page cache, so that the next read comes from disk. Unflushed data is unaffected.
    /// </summary>
    void DropFromCache(long position, long length) { }

    /// <summary>Hints that the range will be read soon, so that the operating system can read ahead.</summary>
    void Prefetch(long position, long length) { }

    /// <summary>Truncates or zero-extends the file.</summary>
    void SetLength(long length);
}
