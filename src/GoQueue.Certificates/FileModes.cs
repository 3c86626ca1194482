namespace GoQueue.Certificates;

/// <summary>Checks the permissions of files that hold secrets.</summary>
public static class FileModes
{
    /// <summary>Returns whether every local user can read the file. False if that is unknown.</summary>
    public static bool IsWorldReadable(string path)
    {
        if (OperatingSystem.IsWindows() || !File.Exists(path))
        {
            return false;
        }

        try
        {
            // Kubernetes mounts secrets as symlinks, whose own mode is irrelevant.
            string file = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
            return (File.GetUnixFileMode(file) & UnixFileMode.OtherRead) != 0;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false; // the file is being replaced
        }
    }
}
