namespace GoQueue.Platform;

/// <summary>A system's error numbers, as <see cref="Exception.HResult"/> of an <see cref="IOException"/> reports them.</summary>
/// <param name="WouldBlock">EAGAIN, which equals EWOULDBLOCK. Null on Windows.</param>
/// <param name="DiskFull">The disk or the user's quota is full.</param>
/// <param name="OutOfHandles">The process or the system has reached its limit of open files.</param>
internal sealed record ErrorNumbers(int? WouldBlock, int[] DiskFull, int[] OutOfHandles)
{
    // These values are the same on Linux and macOS.
    public const int Interrupted = 4; // EINTR
    public const int Invalid = 22; // EINVAL
    public const int NoSpace = 28; // ENOSPC
    public const int BrokenPipe = 32; // EPIPE
    private const int TooManyOfTheSystem = 23; // ENFILE
    private const int TooManyOfTheProcess = 24; // EMFILE
    private const int WrongDevice = 25; // ENOTTY

    private const int QuotaOnLinux = 122; // EDQUOT
    private const int QuotaOnMacOS = 69;
    private const int UnsupportedOnMacOS = 45; // ENOTSUP

    private const int Win32 = unchecked((int)0x80070000);
    private const int TooManyOnWindows = Win32 | 4; // ERROR_TOO_MANY_OPEN_FILES
    private const int HandleDiskFullOnWindows = Win32 | 39; // ERROR_HANDLE_DISK_FULL
    private const int DiskFullOnWindows = Win32 | 112; // ERROR_DISK_FULL
    private const int QuotaOnWindows = Win32 | 1295; // ERROR_DISK_QUOTA_EXCEEDED

    public static ErrorNumbers Linux { get; } = new(WouldBlock: 11, [NoSpace, QuotaOnLinux], [TooManyOfTheSystem, TooManyOfTheProcess]);

    public static ErrorNumbers MacOS { get; } = Linux with { WouldBlock = 35, DiskFull = [NoSpace, QuotaOnMacOS] };

    public static ErrorNumbers Windows { get; } =
        new(WouldBlock: null, [HandleDiskFullOnWindows, DiskFullOnWindows, QuotaOnWindows], [TooManyOnWindows]);

    public static ErrorNumbers Current { get; } =
        OperatingSystem.IsLinux() ? Linux
        : OperatingSystem.IsWindows() ? Windows
        : MacOS;

    /// <summary>Returns true if F_FULLFSYNC failed because the file system does not implement it.</summary>
    public static bool LacksFullSync(int error) => error is UnsupportedOnMacOS or Invalid or WrongDevice;
}
