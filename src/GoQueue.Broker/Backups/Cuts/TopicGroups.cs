using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Finds the groups that have state in one topic of a backup.</summary>
internal static class TopicGroups
{
    private const int IdBytes = 16;

    public static async Task<GroupImage[]> FindAsync(
        StoredCut cut,
        TopicImage topic,
        PartitionCopy[] copies,
        CancellationToken cancellationToken
    )
    {
        HashSet<GroupId> ids = [];
        foreach (PartitionCopy copy in copies)
        {
            ArrayBufferWriter<byte> snapshot = new();
            foreach (BackupPart part in copy.State)
            {
                byte[] bytes = await cut.ReadAsync(part, cancellationToken);
                snapshot.Write(bytes);
            }

            if (!copy.Head.StateAt.IsNone)
            {
                PartitionState state = PartitionState.ReadSnapshot(snapshot.WrittenSpan, copy.Head.StateAt).OrThrow();
                ids.UnionWith(state.Cursors.All.Select(static cursor => cursor.Key));
            }

            foreach ((_, BackupPart part) in copy.Log.Where(one => one.Offsets.End > copy.Head.StateAt))
            {
                AddIds(await cut.ReadAsync(part, cancellationToken), ids);
            }
        }

        MetadataImage image = cut.Manifest.Image;
        return
        [
            .. image.Groups.Where(group =>
                ids.Contains(group.Id)
                || group.Declares(topic.Name)
                || image.Offsets.Of(group.Id).Any(one => one.Partition.Topic == topic.Id)
            ),
        ];
    }

    /// <summary>Every cursor record starts with its group's id. The first bytes of other state records match no group.</summary>
    private static void AddIds(ReadOnlySpan<byte> batches, HashSet<GroupId> ids)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            if (!new RecordBatchHeader(batch).IsControl)
            {
                continue;
            }

            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                if (record.Value.Length >= IdBytes)
                {
                    ids.Add(new GroupId(new Guid(record.Value[..IdBytes], bigEndian: true)));
                }
            }
        }
    }
}
