using System.Runtime.InteropServices;

namespace GoQueue.Cli.Hosting;

/// <summary>C library functions that have no .NET equivalent.</summary>
internal static partial class NativeMethods
{
    public const int Interrupted = 4; // EINTR
    public const int TryAgain = 11; // EAGAIN
    public const int BrokenPipe = 32; // EPIPE
    public const int SigTerm = 15;
    public const int ParentDeathSignal = 1; // PR_SET_PDEATHSIG

    private const short PollError = 8; // POLLERR
    private const short PollHangUp = 16; // POLLHUP

    private const string Library = "libc";

    [LibraryImport(Library, EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    internal static unsafe partial nint Write(int descriptor, byte* bytes, nint count);

    [LibraryImport(Library, EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    internal static partial int Kill(int process, int signal);

    /// <summary>Blocks until the pipe's read end is closed. Returns false if poll ends for another reason.</summary>
    internal static unsafe bool WaitForReaderGone(int descriptor)
    {
        // With no requested events, only an error or a hang-up ends the wait.
        PollRequest request = new() { Descriptor = descriptor };
        int answered;
        do
        {
            answered = Poll(&request, 1, -1);
        } while (answered < 0 && Marshal.GetLastPInvokeError() == Interrupted);

        return answered > 0 && (request.Happened & (PollError | PollHangUp)) != 0;
    }

    /// <summary>Restores a signal's default action, which for SIGTERM terminates the process.</summary>
    internal static void ResetSignal(int signal) => _ = SetSignal(signal, 0);

    [LibraryImport(Library, EntryPoint = "signal", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetSignal(int signal, nint handler);

    [LibraryImport(Library, EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    internal static partial int SyncData(int descriptor);

    [LibraryImport(Library, EntryPoint = "setpgid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    internal static partial int SetProcessGroup(int process, int group);

    [LibraryImport(Library, EntryPoint = "prctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    internal static partial int ProcessControl(int option, nint argument);

    [LibraryImport(Library, EntryPoint = "getppid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    internal static partial int ParentProcess();

    /// <param name="path">The program.</param>
    /// <param name="arguments">Its name and arguments, with a null at the end.</param>
    [LibraryImport(Library, EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    internal static partial int Execute(string path, string?[] arguments);

    /// <summary>Sleeps for about this long; Thread.Sleep knows whole milliseconds only.</summary>
    internal static unsafe void Pause(long nanos)
    {
        Timespec time = new() { Seconds = (nint)(nanos / 1_000_000_000), Nanos = (nint)(nanos % 1_000_000_000) };

        // A signal may end it early; callers look at the clock again.
        _ = NanoSleep(&time, null);
    }

    [LibraryImport(Library, EntryPoint = "nanosleep", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static unsafe partial int NanoSleep(Timespec* time, Timespec* left);

    [LibraryImport(Library, EntryPoint = "poll", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static unsafe partial int Poll(PollRequest* requests, nuint count, int timeoutMillis);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollRequest
    {
        public int Descriptor;
        public short Wanted;
        public short Happened;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Timespec
    {
        public nint Seconds;
        public nint Nanos;
    }
}
