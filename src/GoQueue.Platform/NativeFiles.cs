using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Platform;

/// <summary>
/// C library calls that .NET does not expose: directory fsync, file fsync with strict errors, preallocation, direct I/O, huge pages and
/// locking.
/// </summary>
/// <remarks>
/// Uses only functions that both glibc and musl provide. The large-file variants (pwrite64) are glibc-specific, and the plain ones are
/// equivalent on 64-bit platforms. Lengths are therefore native integers.
/// </remarks>
public static partial class NativeFiles
{
    private const int ReadOnlyCloseOnExec = 0x80000; // O_RDONLY | O_CLOEXEC, the same on x64 and arm64
    private const int ReadOnlyCloseOnExecOnMacOS = 0x1000000;
    private const int FullSync = 51; // F_FULLFSYNC of macOS
    private const int WriteOnlyCloseOnExec = 0x80001; // O_WRONLY | O_CLOEXEC
    private const int DirectOnX64 = 0x4000; // O_DIRECT, which differs by architecture
    private const int DirectOnArm64 = 0x10000;
    private const int WillNeed = 3; // POSIX_FADV_WILLNEED, the same on x64 and arm64
    private const int NotNeeded = 4; // POSIX_FADV_DONTNEED, the same on x64 and arm64
    private const int LargePages = 14; // MADV_HUGEPAGE
    private const int ExclusiveWithoutWaiting = 6; // LOCK_EX | LOCK_NB

    /// <summary>True if <c>syncfs</c> is usable. Kernels before Linux 5.8 do not report its errors.</summary>
    public static bool CanFlushFileSystem { get; } = OperatingSystem.IsLinux() && Environment.OSVersion.Version >= new Version(5, 8);

    /// <summary>True if an absolute path can start with a drive letter.</summary>
    public static bool HasDriveLetters => OperatingSystem.IsWindows();

    /// <summary>Opens a directory for <see cref="FlushDirectory"/>. Returns null on Windows, where NTFS journals directory changes.</summary>
    public static SafeFileHandle? OpenDirectory(string path) =>
        OperatingSystem.IsWindows() ? null : OpenUnlocked(path) ?? throw LastError("open");

    /// <param name="isWholeFileSystem">Flushes the directory's whole file system, so that many new files need only one flush.</param>
    /// <exception cref="IOException">The flush failed for any reason.</exception>
    public static void FlushDirectory(SafeFileHandle directory, bool isWholeFileSystem)
    {
        if (isWholeFileSystem)
        {
            Call("syncfs", SyncFileSystem, directory);
        }
        else
        {
            Call("fsync", OperatingSystem.IsMacOS() ? SyncOnMacOS : FSync, directory);
        }
    }

    /// <summary>
    /// Flushes a file's data and length with <c>fdatasync</c> and reports every error. .NET's flush needlessly writes the modification time
    /// too, and treats "read-only file system" as success. ext4 returns that error after it has stopped writing, so a batch acknowledged
    /// after such a flush would be lost with the page cache.
    /// </summary>
    /// <exception cref="IOException">The flush failed for any reason.</exception>
    public static void Flush(SafeFileHandle file)
    {
        if (OperatingSystem.IsLinux())
        {
            Call("fdatasync", FDataSync, file);
        }
        else if (OperatingSystem.IsMacOS())
        {
            Call("fsync", SyncOnMacOS, file);
        }
        else
        {
            RandomAccess.FlushToDisk(file);
        }
    }

    /// <summary>
    /// Returns the file's length without <c>fstat</c>, or null if that is not possible. After an <c>fstat</c>, Linux gives the next write
    /// an exact modification time, which can add an inode write to every flush.
    /// </summary>
    public static long? TryGetLength(SafeFileHandle file)
    {
        const int FromEnd = 2;
        long length = OperatingSystem.IsLinux() && Environment.Is64BitProcess ? Seek(file, 0, FromEnd) : -1;
        return length < 0 ? null : length;
    }

    /// <summary>Reopens a file for direct I/O. Returns null if the platform or file system does not support it.</summary>
    /// <exception cref="IOException">No file handle is available.</exception>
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

        int descriptor = Open(
            $"/proc/self/fd/{file.DangerousGetHandle()}",
            (access == FileAccess.Read ? ReadOnlyCloseOnExec : WriteOnlyCloseOnExec) | flag
        );
        if (descriptor >= 0)
        {
            return new SafeFileHandle(descriptor, ownsHandle: true);
        }

        IOException rejection = LastError("open");
        return IsOutOfHandles(rejection) ? throw rejection : null;
    }

    /// <summary>Writes aligned blocks in full. Returns false if the file system does not support direct writes.</summary>
    /// <exception cref="IOException">Any other error. <c>HResult</c> holds the errno, as for .NET's own writes.</exception>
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

            int error = written == 0 ? ErrorNumbers.NoSpace : Marshal.GetLastPInvokeError();
            if (error == ErrorNumbers.Invalid)
            {
                return false;
            }

            if (error != ErrorNumbers.Interrupted)
            {
                throw new IOException($"pwrite: {Marshal.GetPInvokeErrorMessage(error)}", error);
            }
        }

        return true;
    }

    /// <summary>
    /// Extends a file with preallocated space. Returns false if that is unsupported; the caller then extends it without preallocation.
    /// </summary>
    /// <exception cref="IOException">The disk is full.</exception>
    public static bool TryReserve(SafeFileHandle file, long from, long length)
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        int result;
        do
        {
            result = Fallocate(file, 0, (nint)from, (nint)(length - from));
        } while (result < 0 && Marshal.GetLastPInvokeError() == ErrorNumbers.Interrupted);
        if (result < 0 && LastError("fallocate") is var failure && IsDiskFull(failure))
        {
            throw failure;
        }

        return result == 0;
    }

    /// <summary>Hints that the clean pages of a range can be evicted. Errors are ignored.</summary>
    public static void DropFromCache(SafeFileHandle file, long from, long length) => Advise(file, from, length, NotNeeded);

    /// <summary>Starts an asynchronous read-ahead of a range.</summary>
    public static void BringIntoCache(SafeFileHandle file, long from, long length) => Advise(file, from, length, WillNeed);

    /// <summary>Hints that untouched memory should use huge pages where available.</summary>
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
        int flags = OperatingSystem.IsLinux() ? ReadOnlyCloseOnExec : ReadOnlyCloseOnExecOnMacOS;
        int descriptor = OperatingSystem.IsWindows() ? -1 : Open(path, flags);
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>
    /// Takes an exclusive lock that is released when the process exits. .NET takes the same lock for an unshared file, but silently skips
    /// it if DOTNET_SYSTEM_IO_DISABLEFILELOCKING is set or the file system has no locks.
    /// </summary>
    /// <returns>False if the lock is already held.</returns>
    /// <exception cref="IOException">The file system does not support locks.</exception>
    public static bool TryLock(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
            return true; // The share mode is already exclusive.
        }

        int result;
        do
        {
            result = FLock(file, ExclusiveWithoutWaiting);
        } while (result < 0 && Marshal.GetLastPInvokeError() == ErrorNumbers.Interrupted);
        if (result < 0 && Marshal.GetLastPInvokeError() != ErrorNumbers.Current.WouldBlock)
        {
            throw LastError("flock");
        }

        return result == 0;
    }

    /// <summary>Renames a file over one that this process has open. The open handles keep reading the old content.</summary>
    /// <remarks>On Windows, a crash can leave the source without the target, and recovery must then repeat the rename.</remarks>
    public static void ReplaceOpenFile(string source, string target)
    {
        if (OperatingSystem.IsWindows())
        {
            ReplaceInTwoSteps(source, target);
        }
        else
        {
            File.Move(source, target, overwrite: true);
        }
    }

    /// <summary>Deletes a file that this process has open. Windows may keep such a file's name in use, so it is renamed first.</summary>
    public static void DeleteOpenFile(string path) =>
        File.Delete(OperatingSystem.IsWindows() && File.Exists(path) ? MoveAside(path) : path);

    public static bool IsDiskFull(IOException failure) => ErrorNumbers.Current.DiskFull.Contains(failure.HResult);

    /// <summary>Returns true if the process or the system has reached its limit of open files.</summary>
    public static bool IsOutOfHandles(IOException failure) => ErrorNumbers.Current.OutOfHandles.Contains(failure.HResult);

    /// <summary>Windows can rename and delete an open file, but cannot overwrite its name.</summary>
    internal static void ReplaceInTwoSteps(string source, string target)
    {
        string aside = MoveAside(target);
        try
        {
            File.Move(source, target);
        }
        catch
        {
            File.Move(aside, target);
            throw;
        }

        File.Delete(aside);
    }

    /// <summary>Returns the new path. If a crash leaves the file, log recovery deletes it because of its suffix.</summary>
    private static string MoveAside(string path)
    {
        string aside = $"{path}.{Guid.NewGuid():N}.tmp";
        File.Move(path, aside);
        return aside;
    }

    private static void Advise(SafeFileHandle file, long from, long length, int advice)
    {
        if (OperatingSystem.IsLinux())
        {
            _ = FileAdvise(file, (nint)from, (nint)length, advice);
        }
    }

    /// <summary>A plain fsync on macOS leaves the data in the disk's cache, so it is only the fallback.</summary>
    private static int SyncOnMacOS(SafeFileHandle file)
    {
        int result = FileControl(file, FullSync);
        return result < 0 && ErrorNumbers.LacksFullSync(Marshal.GetLastPInvokeError()) ? FSync(file) : result;
    }

    /// <summary>Retries a call that a signal interrupted, and throws any other error.</summary>
    private static void Call(string name, Func<SafeFileHandle, int> function, SafeFileHandle file)
    {
        while (function(file) < 0)
        {
            if (Marshal.GetLastPInvokeError() != ErrorNumbers.Interrupted)
            {
                throw LastError(name);
            }
        }
    }

    private static IOException LastError(string call) =>
        new($"{call}: {Marshal.GetLastPInvokeErrorMessage()}", Marshal.GetLastPInvokeError());

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FileControl(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "syncfs", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SyncFileSystem(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "lseek")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Seek(SafeFileHandle file, nint offset, int origin);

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
