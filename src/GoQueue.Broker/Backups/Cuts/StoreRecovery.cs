using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Completes <c>goqueue cluster recover</c> on the node's next start, when its store is known and before its partitions open. A partition
/// that is newer in the lost cluster's newest backup and its later tiered ranges than on the survivor's disk is replaced by that copy.
/// The store is only read.
/// </summary>
public sealed class StoreRecovery(BrokerOptions options, BrokerEnvironment environment, MetadataImage image, ILogDirectory data)
{
    private const string MarkerName = "recover-from-store";
    private const string IncomingSuffix = ".restore.incoming";
    private const string ReplacedSuffix = ".before-recovery";

    /// <summary>Makes the next start of the node compare its partitions with the store.</summary>
    public static void Request(ILogDirectory data)
    {
        if (!data.Exists(MarkerName))
        {
            data.Create(MarkerName).Dispose();
            data.Sync();
        }
    }

    /// <summary>Returns an error if the store cannot be read. The node must then not start, because its logs would diverge.</summary>
    public async Task<Error?> RunAsync(CancellationToken cancellationToken)
    {
        if (!data.Exists(MarkerName))
        {
            return null;
        }

        if (environment.ObjectStore is { } objects && image.Backup is { } state)
        {
            BackupStore store = new(objects, environment.Time);
            if (await BackupSteps.CatchAsync(() => AdoptAsync(store, state, cancellationToken)) is { IsOk: false } failure)
            {
                return failure.Error with
                {
                    Detail =
                        $"the recovery cannot compare the disk with the object store: {failure.Error.Detail}. "
                        + "Correct the store's options, or start once with tiering.url=none to use only the disk",
                };
            }
        }

        data.Delete(MarkerName);
        data.Sync();
        return null;
    }

    private async Task<bool> AdoptAsync(BackupStore store, BackupState state, CancellationToken cancellationToken)
    {
        if (state.HasClaimed && await store.ListGenerationsAsync(cancellationToken) is [])
        {
            throw new BackupException(ErrorCode.PreconditionFailed, $"{store.Url} lacks this cluster's data");
        }

        if (await OpenNewestAsync(store, state.Predecessor, cancellationToken) is not { } cut)
        {
            return false;
        }

        CutName name = cut.Name;
        ILogDirectory partitions = data.Subdirectory("partitions");
        foreach (PartitionCopy copy in cut.Manifest.Partitions.Where(copy => !image.IsDeleted(copy.Partition.Topic)))
        {
            string partition = cut.Manifest.Describe(copy.Partition);
            if (!image.TryGetPartition(copy.Partition, out _) || !image.TryGetTopic(copy.Partition.Topic, out TopicImage? topic))
            {
                Log($"{partition} is only in backup {name.Id}; run `goqueue backup restore --backup {name.Id} --topic NAME --as NEW`");
            }
            else
            {
                await AdoptPartitionAsync(cut, copy, topic, partitions, cancellationToken);
            }
        }

        return true;
    }

    private async Task<StoredCut?> OpenNewestAsync(BackupStore store, Guid owner, CancellationToken cancellationToken)
    {
        CutName[] cuts = await store.ListCutsAsync(cancellationToken);
        foreach (CutName name in cuts.Where(one => one.Generation.Owner == owner).Reverse())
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

    private async Task AdoptPartitionAsync(
        StoredCut cut,
        PartitionCopy saved,
        TopicImage topic,
        ILogDirectory partitions,
        CancellationToken cancellationToken
    )
    {
        string partition = cut.Manifest.Describe(saved.Partition);
        (Offset start, Offset end, LeaderEpoch epoch) = ReadLocal(saved.Partition, partitions);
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
            return;
        }

        if (end >= saved.CutEnd && end < copy.CutEnd && epoch >= saved.LastEpoch)
        {
            // The disk is newer than the backup, so its acknowledgements and purges stay in effect.
            ExportHead head = copy.Head with { LogStart = Offset.Max(copy.Head.LogStart, start) };
            copy = copy with { Head = head, Mark = end };
        }

        Result<bool> result = await BackupSteps.CatchAsync(() => ReplaceAsync(cut, copy, topic, partitions, later.ReadAsync));
        bool isDamaged = result.Error.Code is ErrorCode.CorruptLog or ErrorCode.ObjectNotFound;
        BackupSteps.ThrowIfFailed(isDamaged ? null : result.Error);
        Log(
            isDamaged
                ? $"{partition} keeps its older log, because {result.Error.Detail}"
                : $"{partition} continues from backup {cut.Name.Id} at offset {copy.CutEnd}; "
                    + $"any former log is in {copy.Partition}{ReplacedSuffix}, which can be deleted"
        );
    }

    private (Offset Start, Offset End, LeaderEpoch Epoch) ReadLocal(TopicPartition partition, ILogDirectory partitions)
    {
        if (!partitions.Exists(partition.ToString()))
        {
            return (Offset.Zero, Offset.Zero, LeaderEpoch.None);
        }

        using PartitionLog log = PartitionLog.Open(
            partitions.Subdirectory(partition.ToString()),
            LogIdentity.Of(partition),
            new PartitionLogOptions(),
            UnixMillis.From(environment.Time)
        );
        log.TieredStart = Offset.Zero; // evicted segments do not advance the log start offset
        return (log.ReportedStart, log.EndOffset, log.Epochs.Before(log.EndOffset).Epoch);
    }

    private async Task<bool> ReplaceAsync(
        StoredCut cut,
        PartitionCopy copy,
        TopicImage topic,
        ILogDirectory partitions,
        Func<BackupPart, Task<byte[]>> download
    )
    {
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
                [.. CutMetadata.UnfinishedCommits(cut.Manifest.Image)[copy.Partition]]
            ),
        };
        PartitionLog.Delete(partitions, name + IncomingSuffix);
        using (
            PartitionImport log = new(
                copy.Partition,
                partitions.Subdirectory(name + IncomingSuffix),
                import,
                environment.Time,
                environment.Logger
            )
        )
        {
            await new PartitionDownload(copy, download, call =>
            {
                log.Write(call.Step == StagingStep.Write ? call.Data.Span : []);
                return Task.FromResult<Result<long>>(log.Position);
            }).RunAsync(import);
        }

        if (partitions.Exists(name))
        {
            PartitionLog.Delete(partitions, name + ReplacedSuffix);
            partitions.Rename(name, name + ReplacedSuffix);
        }

        partitions.Rename(name + IncomingSuffix, name);
        partitions.Sync();
        return true;
    }

    private void Log(string detail) => BackupLog.Recovered(environment.Logger, detail);
}
