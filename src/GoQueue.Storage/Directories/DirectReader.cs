using GoQueue.Platform;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Storage.Directories;

/// <summary>
/// Reads with direct I/O, bypassing the page cache (ADR 0012). Opens a handle for each read, which is cheap compared with a large read.
/// </summary>
internal static class DirectReader
{
    private const int BlockBytes = DirectWriter.BlockBytes;

    /// <summary>
    /// Returns false if the read is incomplete for any reason. A buffered read then detects the end of the file or reports the error.
    /// </summary>
    /// <param name="room">The destination buffer, as for <see cref="ILogFile.ReadThrough"/>.</param>
    /// <param name="start">The position of the data in the buffer.</param>
    public static unsafe bool TryRead(SafeFileHandle file, long position, int length, Span<byte> room, out int start)
    {
        fixed (byte* first = room)
        {
            int aligned = (int)(-(nint)first & (BlockBytes - 1));
            int before = (int)(position & (BlockBytes - 1));
            start = aligned + before;
            try
            {
                using SafeFileHandle? direct = NativeFiles.OpenDirect(file, FileAccess.Read);
                return direct is not null
                    && RandomAccess.Read(
                        direct,
                        room.Slice(aligned, (before + length + BlockBytes - 1) & ~(BlockBytes - 1)),
                        position - before
                    )
                        >= before + length;
            }
            catch (Exception rejection) when (rejection is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }
}
