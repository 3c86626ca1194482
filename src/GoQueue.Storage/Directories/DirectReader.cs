using Microsoft.Win32.SafeHandles;

namespace GoQueue.Storage.Directories;

/// <summary>Reads past the page cache (ADR 0012). The handle for it lasts for one read, which costs little beside a large one.</summary>
internal static class DirectReader
{
    private const int BlockBytes = DirectWriter.BlockBytes;

    /// <summary>False when not all came, whatever the reason: a usual read then finds the end of the file, or tells of the failure.</summary>
    /// <param name="room">As of <see cref="ILogFile.ReadThrough"/>.</param>
    /// <param name="start">Where in it the bytes are.</param>
    public static unsafe bool TryRead(SafeFileHandle file, long position, int length, Span<byte> room, out int start)
    {
        fixed (byte* first = room)
        {
            int aligned = (int)(-(nint)first & (BlockBytes - 1));
            int before = (int)(position & (BlockBytes - 1));
            start = aligned + before;
            try
            {
                using SafeFileHandle? direct = Posix.OpenDirect(file, FileAccess.Read);
                return direct is not null && RandomAccess.Read(direct, room.Slice(aligned, (before + length + BlockBytes - 1) & ~(BlockBytes - 1)), position - before) >= before + length;
            }
            catch (Exception refusal) when (refusal is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }
}
