using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Transactions;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Cli.Snapshots;

/// <summary>
/// Writes a native snapshot. Reads the consumer state first, then the topics and their logs, and the schemas last. Each part refers only to
/// parts that are read later, so concurrent changes cause redeliveries but no loss.
/// </summary>
internal sealed class NativeBackup(GoQueueClient client, Session session, SnapshotDirectory directory, TimeSpan transactionWait)
{
    public const string Unselected = "other topics, schemas, tenants, quotas, ACLs and cluster-wide settings";

    private static readonly BackupEntryKind[] ClusterKinds =
    [
        BackupEntryKind.Acl,
        BackupEntryKind.Quota,
        BackupEntryKind.Schema,
        BackupEntryKind.Tenant,
        BackupEntryKind.Cluster,
    ];

    private readonly Dictionary<string, List<PartitionFile>> filesByTopicId = new(StringComparer.Ordinal);

    private TimeProvider Time => session.Environment.Time;

    /// <summary>Fails if the caller or the cluster cannot use the native format.</summary>
    public async Task<IReadOnlyList<string>> ListOmissionsAsync() => (await ReadPageAsync(BackupEntryKind.Cluster, string.Empty)).Omitted;

    /// <param name="isWhole">Also saves the cluster-wide state, and topics that are created while the consumer state is read.</param>
    public async Task<SnapshotManifest> WriteAsync(IReadOnlyList<TopicDescription> topics, bool isWhole, bool withCredentials)
    {
        DateTimeOffset created = Time.GetUtcNow();
        List<string> omitted = [.. await ListOmissionsAsync()];
        List<BackupEntry> offsets = await ReadAsync(BackupEntryKind.Offsets);
        foreach (TopicDescription topic in topics)
        {
            List<PartitionFile> files = FilesOf(topic.Id, topic.Name, topic.Partitions.Count);
            await UnlessDeletedAsync(
                topic.Name,
                PartitionFile.ForEachAsync(files, (file, cancel) => file.DownloadGroupsAsync(topic.Id, cancel), session.Cancel)
            );
        }

        List<SnapshotEntry> entries = await ReadEntriesAsync(BackupEntryKind.Group);
        List<SnapshotTopic> saved = await WriteTopicsAsync([.. entries.Select(static group => group.Name)], offsets, isWhole);
        if (isWhole)
        {
            entries.AddRange(await ReadEntriesAsync(withCredentials ? [BackupEntryKind.Credential, .. ClusterKinds] : ClusterKinds));
        }
        else
        {
            if (topics.FirstOrDefault(topic => !saved.Exists(one => one.Name == topic.Name)) is { } deleted)
            {
                throw CommandFailure.Refused(
                    $"topic {deleted.Name} was deleted during the snapshot",
                    "run the command again without this topic"
                );
            }

            HashSet<string> consumers = [.. saved.SelectMany(static topic => topic.Native!.Groups)];
            entries.RemoveAll(group => !consumers.Contains(group.Name));
            omitted.Add(Unselected);
        }

        SnapshotManifest manifest = new()
        {
            Format = SnapshotManifest.NativeFormat,
            Id = Guid.NewGuid().ToString("N"),
            Omitted = withCredentials ? omitted : [.. omitted, "API keys and other credentials (see --credentials)"],
            Created = created,
            Cluster = (await client.Cluster.GetClusterAsync(session.Cancel)).ClusterId,
            Topics = saved,
            Groups = [],
            Entries = entries,
        };
        await manifest.WriteAsync(directory.Root, session.Cancel);
        return manifest;
    }

    private async Task<List<SnapshotTopic>> WriteTopicsAsync(HashSet<string> groups, List<BackupEntry> offsets, bool isWhole)
    {
        ILookup<string, BackupEntry> offsetsByTopicId = offsets
            .Where(entry => groups.Contains(entry.Group))
            .ToLookup(static entry => entry.TopicId, StringComparer.Ordinal);
        List<SnapshotTopic> saved = [];
        foreach (
            BackupEntry topic in (await ReadAsync(BackupEntryKind.Topic)).Where(topic =>
                isWhole || filesByTopicId.ContainsKey(topic.TopicId)
            )
        )
        {
            await UnlessDeletedAsync(topic.Name, SaveAsync(topic));
        }

        return saved;

        async Task SaveAsync(BackupEntry topic) => saved.Add(await WriteTopicAsync(topic, groups, [.. offsetsByTopicId[topic.TopicId]]));
    }

    private async Task<SnapshotTopic> WriteTopicAsync(BackupEntry topic, HashSet<string> groups, BackupEntry[] offsets)
    {
        List<PartitionFile> files = FilesOf(topic.TopicId, topic.Name, topic.Partitions);
        TopicDescription description = await SnapshotRetries.CallAsync(WaitForTransactionsAsync, topic.Name, Time, session.Cancel);
        await PartitionFile.ForEachAsync(files, (file, cancel) => file.DownloadLogAsync(topic.TopicId, cancel), session.Cancel);
        SnapshotTopic saved = new(
            topic.Name,
            description.Configuration,
            [.. files.Select(static file => file.Counts.Messages)],
            files.Sum(static file => file.Counts.Delayed),
            files.Sum(static file => file.Counts.Schedules)
        )
        {
            Native = new NativeTopic(
                topic.Data.ToByteArray(),
                [.. files.Select(static file => file.Sha256)],
                [
                    .. files
                        .SelectMany(static file => file.Groups)
                        .Where(groups.Contains)
                        .Union(offsets.Select(static entry => entry.Group), StringComparer.Ordinal),
                ],
                [.. offsets.Select(static entry => entry.Data.ToByteArray())]
            ),
        };
        session.Notices.Info(saved.Summarize());
        return saved;
    }

    private async Task<TopicDescription> WaitForTransactionsAsync(string name, CancellationToken cancel)
    {
        TopicDescription topic = await client.Admin.DescribeTopicAsync(name, cancel);
        await OpenTransactions.WaitAsync(client, topic, transactionWait, session.Notices.Info, Time, cancel);
        return topic;
    }

    private async Task UnlessDeletedAsync(string topic, Task download)
    {
        try
        {
            await download;
        }
        catch (GoQueueException failure) when (failure.Code == ErrorCode.UnknownTopic)
        {
            session.Notices.Info($"goqueue: warning: topic {topic} was deleted during the snapshot and is omitted");
        }
    }

    /// <summary>A topic may have more partitions in the second call than in the first.</summary>
    private List<PartitionFile> FilesOf(string topicId, string name, int partitions)
    {
        directory.Add(name);
        filesByTopicId.TryAdd(topicId, []);
        List<PartitionFile> files = filesByTopicId[topicId];
        while (files.Count < partitions)
        {
            files.Add(new PartitionFile(client.Backups, SnapshotTopic.DirectoryOf(directory.Root, name), files.Count, Time));
        }

        return files;
    }

    private async Task<List<SnapshotEntry>> ReadEntriesAsync(params BackupEntryKind[] kinds)
    {
        List<SnapshotEntry> entries = [];
        foreach (BackupEntryKind kind in kinds)
        {
            entries.AddRange((await ReadAsync(kind)).Select(entry => new SnapshotEntry(kind, entry.Name, entry.Data.ToByteArray())));
        }

        return entries;
    }

    private async Task<List<BackupEntry>> ReadAsync(BackupEntryKind kind)
    {
        List<BackupEntry> entries = [];
        while (await ReadPageAsync(kind, entries.Count == 0 ? string.Empty : entries[^1].Name) is { Entries.Count: > 0 } page)
        {
            entries.AddRange(page.Entries);
        }

        return entries;
    }

    private Task<BackupsExportMetadataResponse> ReadPageAsync(BackupEntryKind kind, string after) =>
        SnapshotRetries.CallAsync(
            client.Backups.ExportMetadataAsync,
            new BackupsExportMetadataRequest { Kind = kind, After = after },
            Time,
            session.Cancel
        );
}
