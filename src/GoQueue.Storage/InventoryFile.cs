using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage;

/// <summary>What a replica's log held when the inventory was written.</summary>
/// <param name="Start">The first offset on disk.</param>
/// <param name="End">All records below this offset were committed and flushed.</param>
public readonly record struct InventoryEntry(Offset Start, Offset End);

/// <summary>
/// Lists the replicas of a node outside their directories, so that the node can tell a log that it never created from one that has
/// disappeared (docs/internals/formats/inventory.md).
/// </summary>
public static class InventoryFile
{
    public const string FileName = "inventory";

    private const int RowBytes = 16 + 4 + 8 + 8;

    /// <summary>Returns null if the file is missing or corrupt.</summary>
    public static SortedDictionary<TopicPartition, InventoryEntry>? TryLoad(ILogDirectory data) =>
        FramedFile.TryRead(new LogFolder(data, default), FileName, FileKind.ReplicaInventory) is { } payload ? Parse(payload) : null;

    /// <exception cref="IOException">The disk is full or has failed. The previous file remains.</exception>
    public static void Store(ILogDirectory data, SortedDictionary<TopicPartition, InventoryEntry> replicas)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(replicas.Count);
        foreach ((TopicPartition partition, InventoryEntry entry) in replicas)
        {
            to.WriteGuid(partition.Topic.Value);
            to.WriteInt32(partition.Partition.Value);
            to.WriteInt64(entry.Start.Value);
            to.WriteInt64(entry.End.Value);
        }

        FramedFile.Replace(new LogFolder(data, default), FileName, FileKind.ReplicaInventory, to.WrittenSpan);
    }

    /// <summary>Call when an operator has chosen the logs of a stopped node, because the inventory describes the earlier ones.</summary>
    public static void Delete(ILogDirectory data)
    {
        if (data.Exists(FileName))
        {
            data.Delete(FileName);
            data.Sync();
        }
    }

    internal static SortedDictionary<TopicPartition, InventoryEntry>? Parse(ReadOnlySpan<byte> payload)
    {
        FieldReader from = new(payload);
        SortedDictionary<TopicPartition, InventoryEntry> replicas = [];
        for (int left = from.ReadCount(RowBytes, int.MaxValue); left > 0; left--)
        {
            TopicPartition partition = new(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32()));
            replicas[partition] = new InventoryEntry(new Offset(from.ReadNumber()), new Offset(from.ReadNumber()));
        }

        return from.IsAtEnd ? replicas : null;
    }
}
