using GoQueue.Storage.Directories;

namespace GoQueue.Server.Runtime;

/// <summary>
/// An allocated file without content, which the node deletes when the disk has no free space at all. It lets an operator delete
/// messages after another process has used up the reserve.
/// </summary>
internal static class BallastFile
{
    public const string Name = "disk.ballast";

    private const long MaxBytes = 2L << 20;

    /// <summary>Creates or deletes the file according to the free space.</summary>
    public static void Adjust(ILogDirectory directory, long freeBytes, long reserveBytes)
    {
        long size = Math.Min(MaxBytes, reserveBytes / 2);
        if (freeBytes < size / 4)
        {
            directory.Delete(Name);
        }
        else if (size > 0 && freeBytes > 2 * reserveBytes && !directory.Exists(Name))
        {
            using ILogFile file = directory.Create(Name);
            file.Reserve(size);
        }
    }
}
