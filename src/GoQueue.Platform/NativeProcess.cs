using System.Runtime.InteropServices;

namespace GoQueue.Platform;

/// <summary>C library functions for processes and their standard output that have no .NET equivalent.</summary>
public static partial class NativeProcess
{
    private const int SigTerm = 15;
    private const int ParentDeathSignal = 1; // PR_SET_PDEATHSIG
    private const short PollError = 8; // POLLERR
    private const short PollHangUp = 16; // POLLHUP

    private const string Library = "libc";

    /// <summary>True if <see cref="TryBindToParent"/> is available.</summary>
    public static bool CanBindToParent => OperatingSystem.IsLinux();

    /// <summary>True if the system has the namespaces, cgroups and signal numbers that fault injection uses.</summary>
    public static bool CanInjectFaults => OperatingSystem.IsLinux();

    /// <summary>The file name extension of a program.</summary>
    public static string ExecutableSuffix => OperatingSystem.IsWindows() ? ".exe" : string.Empty;

    /// <summary>The file descriptor of standard output, or null on Windows.</summary>
    public static int? OutputDescriptor => OperatingSystem.IsWindows() ? null : 1;

    /// <summary>
    /// Moves this process into its own process group and requests SIGTERM on the death of its parent. Linux only.
    /// </summary>
    /// <returns>False if the parent died during the call, so that no signal will arrive.</returns>
    public static bool TryBindToParent()
    {
        int parent = ParentProcess();
        _ = SetProcessGroup(0, 0);
        _ = ProcessControl(ParentDeathSignal, SigTerm);
        _ = SetSignal(SigTerm, 0); // The default action terminates the process.
        return ParentProcess() == parent;
    }

    /// <summary>Sends SIGTERM. Not available on Windows.</summary>
    public static void Terminate(int processId) => _ = Kill(processId, SigTerm);

    /// <summary>Replaces this process with a program. Returns only on failure, with the reason. Not available on Windows.</summary>
    /// <param name="command">The path of the program, followed by its arguments.</param>
    public static string Execute(string[] command)
    {
        _ = Exec(command[0], [.. command, null]);
        return Marshal.GetLastPInvokeErrorMessage();
    }

    /// <summary>Writes the whole buffer. Returns false if the descriptor is a pipe whose read end is closed.</summary>
    /// <exception cref="IOException">Any other error.</exception>
    public static unsafe bool TryWrite(int descriptor, ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            nint written;
            fixed (byte* bytes = buffer)
            {
                written = Write(descriptor, bytes, buffer.Length);
            }

            int error = Marshal.GetLastPInvokeError();
            if (written >= 0)
            {
                buffer = buffer[(int)written..];
            }
            else if (error == ErrorNumbers.BrokenPipe)
            {
                return false;
            }
            else if (error == ErrorNumbers.Current.WouldBlock)
            {
                Thread.Sleep(1); // The descriptor is non-blocking and full.
            }
            else if (error != ErrorNumbers.Interrupted)
            {
                throw new IOException($"cannot write to descriptor {descriptor}: {Marshal.GetPInvokeErrorMessage(error)}");
            }
        }

        return true;
    }

    /// <summary>Blocks until the pipe's read end is closed. Returns false if poll ends for another reason.</summary>
    public static unsafe bool WaitForReaderGone(int descriptor)
    {
        // With no requested events, only an error or a hang-up ends the wait.
        PollRequest request = new() { Descriptor = descriptor };
        int answered;
        do
        {
            answered = Poll(&request, 1, -1);
        } while (answered < 0 && Marshal.GetLastPInvokeError() == ErrorNumbers.Interrupted);

        return answered > 0 && (request.Happened & (PollError | PollHangUp)) != 0;
    }

    /// <summary>Sleeps for about this long; Windows sleeps for at least one timer tick.</summary>
    public static unsafe void Pause(long nanos)
    {
        if (OperatingSystem.IsWindows())
        {
            Thread.Sleep((int)Math.Max(1, nanos / 1_000_000));
            return;
        }

        Timespec time = new() { Seconds = (nint)(nanos / 1_000_000_000), Nanos = (nint)(nanos % 1_000_000_000) };

        // A signal may end it early; callers look at the clock again.
        _ = NanoSleep(&time, null);
    }

    [LibraryImport(Library, EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static unsafe partial nint Write(int descriptor, byte* bytes, nint count);

    [LibraryImport(Library, EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Kill(int process, int signal);

    [LibraryImport(Library, EntryPoint = "signal", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetSignal(int signal, nint handler);

    [LibraryImport(Library, EntryPoint = "setpgid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetProcessGroup(int process, int group);

    [LibraryImport(Library, EntryPoint = "prctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ProcessControl(int option, nint argument);

    [LibraryImport(Library, EntryPoint = "getppid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ParentProcess();

    [LibraryImport(Library, EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Exec(string path, string?[] arguments);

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
