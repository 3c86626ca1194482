namespace GoQueue.Storage.Directories;

/// <summary>How much unflushed data survives a simulated crash.</summary>
public enum CrashMode
{
    /// <summary>A process crash: all written data survives.</summary>
    KeepAll = 0,

    /// <summary>A power failure in which no unflushed data reaches the disk.</summary>
    DropUnflushed = 1,

    /// <summary>
    /// A power failure with writes in flight. Each file keeps a prefix or any subset of its unflushed sectors, and each directory keeps
    /// some of its changes.
    /// </summary>
    Tear = 2,
}

/// <summary>
/// Thrown by the operation at which a virtual disk is set to crash, and by any later use of a handle from before the crash.
/// </summary>
public sealed class VirtualCrashException() : Exception("the virtual disk crashed here");
