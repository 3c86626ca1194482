namespace GoQueue.Platform;

/// <summary>Unix file modes. On Windows, a new file or directory inherits the ACL of its parent instead.</summary>
public static class FilePermissions
{
    public const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Sets the mode of the file that the options create.</summary>
    public static void SetCreateMode(this FileStreamOptions options, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = mode;
        }
    }

    /// <summary>Creates a directory with mode 0700. Missing parents get the default mode.</summary>
    public static void CreatePrivateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);
        }
    }

    /// <summary>Returns true if the file's mode lets any user read or write it.</summary>
    public static bool IsWorldAccessible(string path) =>
        !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & (UnixFileMode.OtherRead | UnixFileMode.OtherWrite)) != 0;
}
