using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Storage.Directories;

/// <summary>The calls of the C library that .NET has no door to: flushing a directory, flushing a file without forgiving errors, reserving room in a file, writing past the page cache, large pages, and locking.</summary>
/// <remarks>
/// Only names that glibc and musl both have: the variants for large files (pwrite64) are glibc's own, and the plain ones take as much where a pointer has 64 bits. Lengths are native integers
/// for that.
/// </remarks>
internal static partial class Posix
{
    private const int ReadOnlyCloseOnExec = 0x80000; // O_RDONLY | O_CLOEXEC, the same on x64 and arm64
    private const int WriteOnlyCloseOnExec = 0x80001; // O_WRONLY | O_CLOEXEC
    private const int DirectOnX64 = 0x4000; // O_DIRECT, which differs
    private const int DirectOnArm64 = 0x10000;
    private const int WillNeed = 3; // POSIX_FADV_WILLNEED, the same on x64 and arm64
    private const int NotNeeded = 4; // POSIX_FADV_DONTNEED, too
    private const int LargePages = 14; // MADV_HUGEPAGE
    private const int Interrupted = 4;
    private const int Invalid = 22;
    private const int TooManyOfTheSystem = 23; // ENFILE
    private const int TooManyOfTheProcess = 24; // EMFILE
    private const int NoSpace = 28;
    private const int QuotaExceeded = 122;
    private const int WouldBlockOnLinux = 11;
    private const int WouldBlockElsewhere = 35;
    private const int ExclusiveWithoutWaiting = 6; // LOCK_EX | LOCK_NB

    /// <summary>Older kernels do not tell of failures.</summary>
    public static bool CanFlushFileSystem { get; } = OperatingSystem.IsLinux() && Environment.OSVersion.Version >= new Version(5, 8);

    /// <param name="files">Make room when the system has no handle left for the directory.</param>
    /// <param name="isWholeFileSystem">Everything on the directory's file system: many new files cost no more than one.</param>
    public static void FlushDirectory(string path, OpenFiles files, bool isWholeFileSystem = false)
    {
        if (!OperatingSystem.IsLinux())
        {
            return; // other systems order directory changes themselves, or have no such call
        }

        int descriptor;
        try
        {
            descriptor = files.Open(path, () => Open(path, ReadOnlyCloseOnExec) is >= 0 and int opened ? opened : throw LastError("open"));
        }
        catch (IOException failure)
        {
            throw new FlushFailedException(path, failure);
        }

        try
        {
            int result;
            do
            {
                result = isWholeFileSystem ? SyncFileSystem(descriptor) : FSync(descriptor);
            }
            while (result < 0 && Marshal.GetLastPInvokeError() == Interrupted);
            if (result < 0)
            {
                throw new FlushFailedException(path, LastError(isWholeFileSystem ? "syncfs" : "fsync"));
            }
        }
        finally
        {
            _ = Close(descriptor);
        }
    }

    /// <summary>
    /// Brings a file's data and length down to the device. .NET's own call also brings down when it was last changed, which nobody asks for, and takes "read-only file system" for success, which is what ext4 answers once it has given
    /// up writing: a batch acknowledged after such a flush is gone with the page cache. Here every refusal is one.
    /// </summary>
    /// <exception cref="IOException">The system refused, whatever the reason.</exception>
    public static void Flush(SafeFileHandle file)
    {
        int result;
        do
        {
            result = FDataSync(file);
        }
        while (result < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        if (result < 0)
        {
            throw LastError("fdatasync");
        }
    }

    /// <summary>The same file again for writes or reads past the page cache; null when the platform or the file system has none.</summary>
    /// <exception cref="IOException">The system has no handle left.</exception>
    public static SafeFileHandle? OpenDirect(SafeFileHandle file, FileAccess access)
    {
        int flag = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => DirectOnX64,
            Architecture.Arm64 => DirectOnArm64,
            _ => 0,
        };
        if (!OperatingSystem.IsLinux() || flag == 0)
        {
            return null;
        }

        int descriptor = Open($"/proc/self/fd/{file.DangerousGetHandle()}", (access == FileAccess.Read ? ReadOnlyCloseOnExec : WriteOnlyCloseOnExec) | flag);
        if (descriptor >= 0)
        {
            return new SafeFileHandle(descriptor, ownsHandle: true);
        }

        IOException refusal = LastError("open");
        return IsOutOfHandles(refusal) ? throw refusal : null;
    }

    /// <summary>Writes all of an aligned run of blocks. False when the file system does not take such writes.</summary>
    /// <exception cref="IOException">Any other refusal; its HResult is the error number, as .NET's writes have it.</exception>
    public static unsafe bool TryWriteDirect(SafeFileHandle file, ReadOnlySpan<byte> blocks, long position)
    {
        while (!blocks.IsEmpty)
        {
            nint written;
            fixed (byte* first = blocks)
            {
                written = PWrite(file, first, blocks.Length, (nint)position);
            }

            if (written > 0)
            {
                blocks = blocks[(int)written..];
                position += written;
                continue;
            }

            int error = written == 0 ? NoSpace : Marshal.GetLastPInvokeError();
            if (error == Invalid)
            {
                return false;
            }

            if (error != Interrupted)
            {
                throw new IOException($"pwrite: {Marshal.GetPInvokeErrorMessage(error)}", error);
            }
        }

        return true;
    }

    /// <summary>Extends with room reserved. False when the file system cannot; the caller then extends without.</summary>
    public static bool TryReserve(SafeFileHandle file, string path, long from, long length)
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        int result;
        do
        {
            result = Fallocate(file, 0, (nint)from, (nint)(length - from));
        }
        while (result < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        if (result < 0 && Marshal.GetLastPInvokeError() is NoSpace or QuotaExceeded)
        {
            throw new DiskFullException(path, LastError("fallocate"));
        }

        return result == 0;
    }

    /// <summary>Lets the system forget the clean pages of a range. Only a hint, so that a refusal is none.</summary>
    public static void DropFromCache(SafeFileHandle file, long from, long length) => Advise(file, from, length, NotNeeded);

    /// <summary>Lets the system fetch a range from the device without waiting for it.</summary>
    public static void BringIntoCache(SafeFileHandle file, long from, long length) => Advise(file, from, length, WillNeed);

    /// <summary>Memory that was not touched yet gets large pages where the system has some. Only a hint, too.</summary>
    public static void WantLargePages(nint address, nint length)
    {
        if (OperatingSystem.IsLinux())
        {
            _ = MemoryAdvise(address, length, LargePages);
        }
    }

    /// <summary>Opens for reading without the advisory lock that .NET takes; null when it cannot.</summary>
    public static SafeFileHandle? OpenUnlocked(string path)
    {
        int descriptor = OperatingSystem.IsLinux() ? Open(path, ReadOnlyCloseOnExec) : -1;
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>
    /// Takes the lock that only one holder has and that ends with its process. .NET takes the same when it opens a file for one user, but not when it is told not to
    /// (DOTNET_SYSTEM_IO_DISABLEFILELOCKING), and it goes on without where the file system has none.
    /// </summary>
    /// <returns>False when somebody else has it.</returns>
    /// <exception cref="IOException">There are no locks here.</exception>
    public static bool TryLock(SafeFileHandle file)
    {
        int result;
        do
        {
            result = FLock(file, ExclusiveWithoutWaiting);
        }
        while (result < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        if (result < 0 && Marshal.GetLastPInvokeError() != (OperatingSystem.IsLinux() ? WouldBlockOnLinux : WouldBlockElsewhere))
        {
            throw LastError("flock");
        }

        return result == 0;
    }

    public static bool IsDiskFull(IOException failure) => OperatingSystem.IsWindows()
        ? (failure.HResult & 0xFFFF) is 0x27 or 0x70
        : failure.HResult is NoSpace or QuotaExceeded;

    /// <summary>This process, or the system, has as many files open as it may.</summary>
    public static bool IsOutOfHandles(IOException failure) => OperatingSystem.IsWindows()
        ? (failure.HResult & 0xFFFF) == 4
        : failure.HResult is TooManyOfTheSystem or TooManyOfTheProcess;

    private static void Advise(SafeFileHandle file, long from, long length, int advice)
    {
        if (OperatingSystem.IsLinux())
        {
            _ = FileAdvise(file, (nint)from, (nint)length, advice);
        }
    }

    private static IOException LastError(string call) => new($"{call}: {Marshal.GetLastPInvokeErrorMessage()}", Marshal.GetLastPInvokeError());

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FSync(int descriptor);

    [LibraryImport("libc", EntryPoint = "syncfs", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SyncFileSystem(int descriptor);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "pwrite", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static unsafe partial nint PWrite(SafeFileHandle file, byte* bytes, nint count, nint offset);

    [LibraryImport("libc", EntryPoint = "posix_fadvise", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FileAdvise(SafeFileHandle file, nint offset, nint length, int advice);

    [LibraryImport("libc", EntryPoint = "madvise", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int MemoryAdvise(nint address, nint length, int advice);

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Fallocate(SafeFileHandle file, int mode, nint offset, nint length);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FLock(SafeFileHandle file, int operation);
}
