using GoQueue.Broker.Backups;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>A backup in memory. It calls the broker in the same order as <c>goqueue snapshot</c>.</summary>
internal sealed class TestBackup
{
    private readonly Dictionary<TopicPartition, List<byte>> partitions = [];
    private MetadataImage image = MetadataImage.Empty;

    /// <param name="afterCursors">Runs between the export of the cursors and that of the logs.</param>
    public static async Task<TestBackup> CreateAsync(BrokerApi source, Func<Task>? afterCursors = null)
    {
        TestBackup backup = new();
        await backup.ExportAsync(source, cursors: true);
        await (afterCursors?.Invoke() ?? Task.CompletedTask);
        await backup.ExportAsync(source, cursors: false);
        return backup;
    }

    public static T Ok<T>(Result<T> result)
    {
        Assert.True(result.IsOk, result.Error.ToString());
        return result.Value;
    }

    public static IEnumerable<TopicPartition> PartitionsOf(TopicImage topic) =>
        topic.Partitions.Select(one => new TopicPartition(topic.Id, one.Index));

    public List<byte> BytesOf(TopicPartition partition) => partitions[partition];

    /// <summary>Returns false if the restore was interrupted after <paramref name="maxWrites"/> uploads.</summary>
    public async Task<Result<bool>> RestoreAsync(
        BrokerApi target,
        int chunkBytes = 1 << 20,
        int maxWrites = int.MaxValue,
        string prefix = ""
    )
    {
        BackupEntryKind[] kinds = prefix.Length > 0 ? [BackupEntryKind.Group] : Enum.GetValues<BackupEntryKind>();
        foreach (MetadataImage entry in kinds.Where(static kind => kind < BackupEntryKind.Offsets).SelectMany(EntriesOf))
        {
            if (
                !(await target.Restores.ImportMetadataAsync([BackupEntries.Encode(entry)], prefix, null, false, default)).TryGet(
                    out _,
                    out Error error
                )
            )
            {
                return error;
            }
        }

        foreach (TopicImage topic in image.Topics)
        {
            RestorePlan plan = await PlanAsync(target, topic.Name, prefix);
            foreach ((TopicPartition source, RestoreReplicas nodes) in PartitionsOf(topic).Zip(plan.Partitions))
            {
                TopicPartition partition = source with { Topic = plan.Id };
                byte[] bytes = [.. partitions[source]];
                Result<long> position = await target.Restores.OpenAsync(
                    partition,
                    nodes.InSync,
                    plan.SegmentBytes,
                    image.Groups.Select(static group => group.Name),
                    prefix,
                    default
                );
                while (position.IsOk && position.Value < bytes.Length && maxWrites-- > 0)
                {
                    int first = (int)position.Value / chunkBytes * chunkBytes;
                    position = await target.Restores.WriteAsync(
                        partition,
                        nodes.InSync,
                        first,
                        bytes.AsMemory(first, Math.Min(chunkBytes, bytes.Length - first)),
                        default
                    );
                }

                if (!position.IsOk || position.Value != RestoreRequests.Complete)
                {
                    return position.IsOk ? false : position.Error;
                }
            }

            Assert.Null(plan.IsRestored ? null : await CommitAsync(target, topic.Name, plan, prefix));
        }

        return true;
    }

    public async Task<RestorePlan> PlanAsync(BrokerApi target, string topic, string prefix = "") =>
        Ok(await target.Restores.PlanAsync("backup", EntryOf(topic), prefix, false, default));

    public async Task<Error?> CommitAsync(BrokerApi target, string topic, RestorePlan plan, string prefix = "")
    {
        TopicId source = image.Topics.Single(one => one.Name == topic).Id;
        foreach (
            MetadataImage entry in EntriesOf(BackupEntryKind.Offsets)
                .Where(entry => entry.Offsets.Of(entry.Groups[0].Id).First().Partition.Topic == source)
        )
        {
            Ok(await target.Restores.ImportMetadataAsync([BackupEntries.Encode(entry)], prefix, plan.Id, false, default));
        }

        return await target.Restores.CommitAsync(plan.Id, EntryOf(topic), prefix, plan.Partitions, [], default);
    }

    private ReadOnlyMemory<byte> EntryOf(string topic) =>
        BackupEntries.Encode(EntriesOf(BackupEntryKind.Topic).Single(entry => entry.Topics[0].Name == topic));

    private IEnumerable<MetadataImage> EntriesOf(BackupEntryKind kind) =>
        BackupEntries.List(image, kind, string.Empty).Select(static one => one.Entry);

    private async Task ExportAsync(BrokerApi source, bool cursors)
    {
        image = Ok(await source.Backups.ReadMetadataAsync(default));
        foreach (TopicPartition partition in image.Topics.SelectMany(PartitionsOf))
        {
            partitions.TryAdd(partition, []);
            ExportChunk chunk = new(default, default);
            do
            {
                chunk = Ok(await source.Backups.ExportPartitionAsync(partition, cursors, chunk.Next, default));
                partitions[partition].AddRange(chunk.Data.Span);
            } while (!chunk.Next.IsEmpty);
        }
    }
}
