using GoQueue.Core;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>The names and contents of the directories in <c>partitions/</c>.</summary>
internal static class PartitionDirectories
{
    /// <summary>Suffix of a quarantined corrupt directory. It is deleted with the partition or replaced by the next quarantine.</summary>
    public const string DamagedSuffix = ".damaged";
    public const string IncomingSuffix = ".incoming";

    public static bool TryParse(string name, out TopicPartition id)
    {
        int dash = name.LastIndexOf('-');
        id = default;
        if (dash < 0 || !TopicId.TryParse(name[..dash], out TopicId topic) || !int.TryParse(name[(dash + 1)..], out int index) || index < 0)
        {
            return false;
        }

        id = new TopicPartition(topic, new PartitionIndex(index));
        return name == id.ToString();
    }

    public static long SizeOf(ILogDirectory directory) =>
        directory.List().Sum(entry => entry.IsDirectory ? SizeOf(directory.Subdirectory(entry.Name)) : entry.Length);

    /// <summary>Deletes a directory and its quarantined copy. Always returns true.</summary>
    public static bool Delete(ILogDirectory partitions, string name)
    {
        PartitionLog.Delete(partitions, name);
        PartitionLog.Delete(partitions, name + DamagedSuffix);
        return true;
    }
}
