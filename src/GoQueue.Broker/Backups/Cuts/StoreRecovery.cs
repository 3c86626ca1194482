using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using GoQueue.Threading;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Completes <c>goqueue cluster recover</c> on the node's next start, when its store is known and before its metadata log opens. The
/// metadata and each partition are replaced if they are newer in the lost cluster's newest backup and its later tiered ranges than on the
/// survivor's disk. The store is only read.
/// </summary>
/// <param name="objects">Null if the node has no store.</param>
public sealed class StoreRecovery(BrokerOptions options, IObjectStore? objects, TimeProvider time, ILogger logger, ILogDirectory data)
{
    private const string IncomingSuffix = ".restore.incoming";
    private const string ReplacedSuffix = ".before-recovery";

    private readonly Dictionary<string, string> verified = new(StringComparer.Ordinal);

    /// <summary>Returns an error if the store cannot be read. The node must then not start, because its logs would diverge.</summary>
    /// <param name="recovered">The metadata that the command has written.</param>
    /// <param name="adoptMetadata">Receives the lost cluster's metadata if a backup has a newer version. Runs after the partitions.</param>
    public async Task<Error?> RunAsync(MetadataImage recovered, Action<MetadataImage> adoptMetadata, CancellationToken cancellationToken)
    {
        if (objects is not null && recovered.Backup is not null)
        {
            BackupStore store = new(objects, time);
            Result<bool> result = await BackupSteps.CatchAsync(() => AdoptAsync(store, recovered, adoptMetadata, cancellationToken));
            if (!result.IsOk)
            {
                return result.Error with
                {
                    Detail =
                        $"the recovery cannot compare the disk with the object store: {result.Error.Detail}. "
                        + "Correct the store's options, or start once with tiering.url=none to use only the disk",
                };
            }
        }

        RecoveryMarker.Delete(data);
        return null;
    }

    private async Task<bool> AdoptAsync(
        BackupStore store,
        MetadataImage recovered,
        Action<MetadataImage> adoptMetadata,
        CancellationToken cancellationToken
    )
    {
        BackupState state = recovered.Backup!;
        if (state.HasClaimed && await store.ListGenerationsAsync(cancellationToken) is [])
        {
            throw new BackupException(ErrorCode.PreconditionFailed, $"{store.Url} lacks this cluster's data");
        }

        CutName[] all = await store.ListCutsAsync(cancellationToken);
        Stack<CutName> cuts = new(all.Where(one => one.Generation.Owner == state.Predecessor));
        if (await OpenNextAsync(store, cuts, cancellationToken) is not { } newest)
        {
            return false;
        }

        RecoveryMarker marker = RecoveryMarker.Read(data);
        bool isNewer = marker.Owner != state.Owner && marker.IsOlderThan(newest);
        MetadataImage image = isNewer ? newest.Manifest.Image : recovered;
        PartitionCopy[] copies = Array.FindAll(newest.Manifest.Partitions, copy => !image.IsDeleted(copy.Partition.Topic));
        HashSet<TopicPartition> damaged = await AdoptPartitionsAsync(newest, copies, image, cancellationToken);
        while (damaged.Count > 0 && await OpenNextAsync(store, cuts, cancellationToken) is { } earlier)
        {
            PartitionCopy[] older = Array.FindAll(earlier.Manifest.Partitions, copy => damaged.Contains(copy.Partition));
            damaged = await AdoptPartitionsAsync(earlier, older, image, cancellationToken);
        }

        // This follows the replacements, because the copy from an earlier backup can lack a purge too.
        foreach (PartitionCopy copy in copies.Where(static copy => copy.Head.LogStart > Offset.Zero))
        {
            AdvanceStart(newest, copy);
        }

        if (isNewer)
        {
            adoptMetadata(image);
            Log($"the metadata continues from backup {newest.Name.Id}");
        }

        return true;
    }

    /// <summary>Opens the newest remaining backup whose manifest is intact.</summary>
    private async Task<StoredCut?> OpenNextAsync(BackupStore store, Stack<CutName> cuts, CancellationToken cancellationToken)
    {
        while (cuts.TryPop(out CutName? name))
        {
            (byte[]? bytes, string problem) = await store.InspectAsync(
                name.Key,
                CutManifest.MaxBytes,
                content => Crc32C.Compute(content) == name.Checksum,
                cancellationToken
            );
            if (bytes is not null)
            {
                return new StoredCut(store, name, CutManifest.Read(bytes).OrThrow());
            }

            Log($"backup {name.Id} is skipped, because {problem}");
        }

        return null;
    }

    /// <summary>Returns the partitions whose copies are newer than the disk but damaged.</summary>
    private async Task<HashSet<TopicPartition>> AdoptPartitionsAsync(
        StoredCut cut,
        PartitionCopy[] copies,
        MetadataImage image,
        CancellationToken cancellationToken
    )
    {
        HashSet<TopicPartition> damaged = [];
        Lazy<TransactionId[]> commits = new(() => LaterCommits.Find(cut.Manifest, image, OpenLocal));
        foreach (PartitionCopy copy in copies)
        {
            if (!image.TryGetPartition(copy.Partition, out _) || !image.TryGetTopic(copy.Partition.Topic, out TopicImage? topic))
            {
                Log(
                    $"{cut.Manifest.Describe(copy.Partition)} is only in backup {cut.Name.Id}; "
                        + $"run `goqueue backup restore --backup {cut.Name.Id} --topic NAME --as NEW`"
                );
            }
            else if (!await AdoptPartitionAsync(cut, copy, topic, commits, cancellationToken))
            {
                damaged.Add(copy.Partition);
            }
        }

        return damaged;
    }

    /// <summary>Returns false if the copy is needed but damaged.</summary>
    private async Task<bool> AdoptPartitionAsync(
        StoredCut cut,
        PartitionCopy saved,
        TopicImage topic,
        Lazy<TransactionId[]> commits,
        CancellationToken cancellationToken
    )
    {
        string partition = cut.Manifest.Describe(saved.Partition);
        (Offset start, Offset end, LeaderEpoch epoch) = ReadLocal(saved.Partition);
        LaterRanges later = new(cut, cancellationToken);
        PartitionCopy copy = topic.Settings.Tiered ? await later.ExtendAsync(saved, end, epoch) : saved;
        if (later.StoredEnd > Offset.Max(end, copy.CutEnd))
        {
            Log($"{partition} has tiered ranges up to offset {later.StoredEnd}, which stay in the store but cannot all be recovered");
        }

        // A log with a later leader epoch wins even if it is shorter, because that leader has truncated the other log.
        bool hasLaterEpoch = epoch != LeaderEpoch.None && copy.LastEpoch > epoch;
        if ((copy.CutEnd <= end && !hasLaterEpoch) || copy.Epoch < epoch)
        {
            return true;
        }

        if (end < copy.CutEnd && epoch >= saved.LastEpoch)
        {
            // The disk has the backup's leader, so its purges stay in effect. So do its acknowledgements, if it is newer than the backup.
            ExportHead head = copy.Head with { LogStart = Offset.Max(copy.Head.LogStart, start) };
            copy = copy with { Head = head, Mark = end >= saved.CutEnd ? end : copy.Mark };
        }

        Result<bool> result = await BackupSteps.CatchAsync(() =>
            ReplaceAsync(cut, copy, topic, commits.Value, later.ReadAsync, cancellationToken)
        );
        bool isDamaged = result.Error.Code is ErrorCode.CorruptLog or ErrorCode.ObjectNotFound;
        BackupSteps.ThrowIfFailed(isDamaged ? null : result.Error);
        Log(
            isDamaged
                ? $"{partition} cannot continue from backup {cut.Name.Id}, because {result.Error.Detail}; to get that backup's intact messages, "
                    + $"run `goqueue backup restore --backup {cut.Name.Id} --topic {topic.Name} --as NEW --allow-partial`"
                : $"{partition} continues from backup {cut.Name.Id} at offset {copy.CutEnd}; "
                    + $"any former log is in {copy.Partition}{ReplacedSuffix}, which can be deleted"
        );
        return !isDamaged;
    }

    /// <summary>
    /// Purges and retention move the log start offset without a record, so the end offset does not show that the survivor missed them.
    /// The lost cluster may have deleted the tiered ranges below that offset.
    /// </summary>
    private void AdvanceStart(StoredCut cut, PartitionCopy copy)
    {
        using PartitionLog? log = OpenLocal(copy.Partition);
        if (log is null)
        {
            return;
        }

        // After an unclean election, a later leader can have written new messages at the deleted offsets.
        Offset start = Offset.Min(copy.Head.LogStart, log.EndOffset);
        if (start > log.ReportedStart && log.Epochs.Before(start).Epoch <= copy.Epoch)
        {
            log.PersistStart(start, start);
            Log($"{cut.Manifest.Describe(copy.Partition)} starts at offset {start}, as in backup {cut.Name.Id}");
        }
    }

    private (Offset Start, Offset End, LeaderEpoch Epoch) ReadLocal(TopicPartition partition)
    {
        using PartitionLog? log = OpenLocal(partition);
        return log is null
            ? (Offset.Zero, Offset.Zero, LeaderEpoch.None)
            : (log.ReportedStart, log.EndOffset, log.Epochs.Before(log.EndOffset).Epoch);
    }

    private PartitionLog? OpenLocal(TopicPartition partition)
    {
        ILogDirectory partitions = data.Subdirectory("partitions");
        if (!partitions.Exists(partition.ToString()))
        {
            return null;
        }

        PartitionLog log = PartitionLog.Open(
            partitions.Subdirectory(partition.ToString()),
            LogIdentity.Of(partition),
            new PartitionLogOptions(),
            UnixMillis.From(time)
        );
        log.TieredStart = Offset.Zero; // evicted segments do not advance the log start offset
        return log;
    }

    private async Task<bool> ReplaceAsync(
        StoredCut cut,
        PartitionCopy copy,
        TopicImage topic,
        TransactionId[] commits,
        Func<BackupPart, Task<byte[]>> download,
        CancellationToken cancellationToken
    )
    {
        ReplacedLog replaced = new(cut, copy, OpenLocal, verified, time, new TaskObserver(logger, failures: null), cancellationToken);
        ExportHead? earlier = await replaced.VerifyAsync();
        ILogDirectory partitions = data.Subdirectory("partitions");
        string name = copy.Partition.ToString();
        ImportOptions import = new(
            PartitionLoopOptions.SegmentBytesOf(topic.Settings, options.MaxSegmentBytes),
            KeepsSchedules: true,
            new Dictionary<string, GroupId>(StringComparer.Ordinal)
        )
        {
            Cut = new CutImport(
                cut.Name.Checksum,
                copy.Mark,
                copy.Epoch,
                ExpiresProducers: false,
                [.. CutMetadata.UnfinishedCommits(cut.Manifest.Image)[copy.Partition], .. commits]
            ),
        };
        PartitionLog.Delete(partitions, name + IncomingSuffix);
        using (PartitionImport log = new(copy.Partition, partitions.Subdirectory(name + IncomingSuffix), import, time, logger))
        {
            await new PartitionDownload(copy, download, call =>
            {
                log.Write(call.Step == StagingStep.Write ? call.Data.Span : []);
                return Task.FromResult<Result<long>>(log.Position);
            }) { Earlier = earlier is null ? null : (earlier, replaced.CopyAsync) }.RunAsync(import);
        }

        if (partitions.Exists(name))
        {
            PartitionLog.Delete(partitions, name + ReplacedSuffix);
            partitions.Rename(name, name + ReplacedSuffix);
        }

        partitions.Rename(name + IncomingSuffix, name);
        partitions.Sync();
        if (earlier is not null)
        {
            Log(
                $"{cut.Manifest.Describe(copy.Partition)} keeps its messages from offset {earlier.First} on the disk, because a tiered "
                    + "range is damaged; run `goqueue tiering verify` after the takeover to upload it again"
            );
        }

        return true;
    }

    private void Log(string detail) => BackupLog.Recovered(logger, detail);
}
