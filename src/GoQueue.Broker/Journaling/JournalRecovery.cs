using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;

namespace GoQueue.Broker.Journaling;

/// <summary>Replays the journal for partitions that no broker opens.</summary>
public static class JournalRecovery
{
    /// <summary>Completes the partition directories of a stopped node, so that they can be read without its journal.</summary>
    /// <exception cref="IOException">A partition could not be recovered. The journal is kept.</exception>
    public static void Run(ILogDirectory data, ILogDirectory partitions, UnixMillis now)
    {
        _ = data.Subdirectory(SharedJournal.DirectoryName); // If the journal is lost, recovery must still mark the affected logs.
        using SharedJournal journal = new(data, partitions, new JournalOptions(), DiskSpace.Unlimited, static () => Guid.Empty);
        if (journal.FinishRecovery(ListLogs(partitions, static _ => true), now) is [var failure, ..])
        {
            throw new IOException($"the journal cannot be replayed: {failure.Message}", failure);
        }
    }

    internal static IEnumerable<LogIdentity> ListLogs(ILogDirectory partitions, Func<TopicPartition, bool> include)
    {
        foreach (LogDirectoryEntry entry in partitions.List())
        {
            if (entry.IsDirectory && PartitionDirectories.TryParse(entry.Name, out TopicPartition id) && include(id))
            {
                yield return LogIdentity.Of(id);
            }
        }
    }
}
