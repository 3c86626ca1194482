using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <summary>
/// Creates many logs in one batch. A single log needs four disk flushes to make its first files durable; a whole batch needs three.
/// </summary>
public static class EmptyLogs
{
    /// <summary>
    /// Creates empty logs in new subdirectories of <paramref name="parent"/>. The directories get their final names once all are durable.
    /// </summary>
    /// <param name="parent">A directory that supports <see cref="ILogDirectory.SyncTree"/>.</param>
    /// <param name="logs">The directory name and identity of each log.</param>
    /// <param name="unfinishedSuffix">The suffix of the temporary directories. The caller must delete any that a crash leaves.</param>
    /// <exception cref="IOException">The disk failed or is full. Some logs may exist, each of them complete.</exception>
    public static void Make(ILogDirectory parent, IReadOnlyCollection<(string Name, LogIdentity Identity)> logs, string unfinishedSuffix)
    {
        foreach ((string name, LogIdentity identity) in logs)
        {
            parent.DeleteSubdirectory(name + unfinishedSuffix); // May remain from a failed attempt.
            LogFolder folder = new(new UnflushedDirectory(parent.Subdirectory(name + unfinishedSuffix)), identity);
            SegmentFile.Create(folder, SegmentName.Of(Offset.Zero, SegmentName.Log), Offset.Zero).Dispose();
            FlushCheckpoint.Open(folder).Dispose();
        }

        parent.SyncTree();
        foreach ((string name, _) in logs)
        {
            parent.Rename(name + unfinishedSuffix, name);
        }

        parent.Sync();
    }
}
