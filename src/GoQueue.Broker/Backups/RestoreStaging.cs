using System.Buffers.Binary;
using System.Text;
using GoQueue.Broker.Backups.Standby;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Backups;

/// <summary>
/// Holds this node's replicas of topics that are being restored and are not in the metadata yet. Thread-safe; blocks on the disk.
/// </summary>
/// <remarks>
/// <code>
/// directory                     state                   after a restart of the node
/// {partition}.standby           follows a backup        kept
/// {partition}.restore.incoming  being uploaded          deleted, like every directory that ends in .incoming
/// {partition}.restored          complete                kept
/// {partition}                   ready for the commit    kept; opened when the metadata has the topic
/// </code>
/// </remarks>
internal sealed class RestoreStaging(ILogDirectory directory, BrokerEnvironment environment, IMetadataLog metadata)
{
    /// <summary>The position of a complete upload.</summary>
    public const long Complete = long.MaxValue;

    private const string UploadSuffix = ".restore.incoming";
    private const string CompleteSuffix = ".restored";

    /// <summary>A file with the checksum of the import options and the highest leader epoch.</summary>
    private const string MarkerName = "restored";

    private const int StripeCount = 16;

    /// <summary>Bounds the memory and open files of abandoned uploads. A further upload replaces the oldest.</summary>
    private const int UploadsPerStripe = 4;

    /// <summary>Each list is also the lock for the directories of its partitions.</summary>
    private readonly List<Upload>[] stripes = [.. Enumerable.Range(0, StripeCount).Select(static _ => new List<Upload>())];

    private volatile bool isClosed;

    /// <summary>Calls for partitions of the same stripe run one at a time.</summary>
    public static uint StripeOf(TopicPartition partition) =>
        unchecked((uint)(partition.Topic.Value.GetHashCode() + partition.Partition.Value)) % StripeCount;

    /// <summary>Errors: InvalidArgument, PreconditionFailed (open the upload again), DiskFull, StorageFailure, ShuttingDown.</summary>
    public Result<long> Handle(StagingCall call)
    {
        try
        {
            if (call.Step == StagingStep.Discard)
            {
                Discard(call.Partition.Topic);
                return 0L;
            }

            if (call.Step == StagingStep.Prune)
            {
                Prune([.. Encoding.UTF8.GetString(call.Data.Span).Split(' ')]);
                return 0L;
            }

            if (call.Step == StagingStep.Measure)
            {
                return environment.Disk.MeasurePreallocatable();
            }

            if (call.Step == StagingStep.CompareOptions)
            {
                string? missing = PromotionChecks.DescribeMissingOptions(environment, Encoding.UTF8.GetString(call.Data.Span).Split('\n'));
                return missing is null ? 0L : new Error(ErrorCode.PreconditionFailed, missing);
            }

            List<Upload> uploads = stripes[StripeOf(call.Partition)];
            lock (uploads)
            {
                return call.Step switch
                {
                    _ when isClosed => new Error(ErrorCode.ShuttingDown, "this node is shutting down"),
                    _ when IsKnown(call.Partition.Topic) => new Error(
                        ErrorCode.TopicAlreadyExists,
                        $"the topic id {call.Partition.Topic} has already been used"
                    ),
                    StagingStep.Open when ImportOptions.Read(call.Data.Span) is { } options => Open(
                        uploads,
                        call.Partition,
                        options,
                        Crc32C.Compute(call.Data.Span)
                    ),
                    StagingStep.Write => Write(uploads, call),
                    StagingStep.Extend => Extend(uploads, call),
                    StagingStep.Install => Install(call.Partition),
                    _ => new Error(ErrorCode.InvalidArgument, "the restore request is malformed"),
                };
            }
        }
        catch (InvalidDataException corrupt)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"the saved data of partition {call.Partition.Partition} is invalid: {corrupt.Message}"
            );
        }
        catch (IOException failure)
        {
            return new Error(failure is DiskFullException ? ErrorCode.DiskFull : ErrorCode.StorageFailure, failure.Message);
        }
    }

    /// <summary>Closes the files of unfinished uploads.</summary>
    public void Close()
    {
        isClosed = true;
        Abandon(static _ => true);
    }

    private Result<long> Open(List<Upload> uploads, TopicPartition partition, ImportOptions options, uint checksum)
    {
        if (directory.Exists(partition.ToString()))
        {
            // Never replace it: the command that commits the topic may be in flight.
            return ReadMarker(partition.ToString())?.Checksum == checksum
                ? Complete
                : new Error(
                    ErrorCode.InvalidArgument,
                    $"partition {partition} was uploaded for different groups; cancel the restore and start it again"
                );
        }

        if (ReadMarker(partition + CompleteSuffix)?.Checksum == checksum)
        {
            return Complete;
        }

        Upload? known = uploads.Find(upload => upload.Partition == partition);
        if (known?.Checksum == checksum)
        {
            return known.Import.Position;
        }

        if (known is not null || uploads.Count == UploadsPerStripe)
        {
            Remove(uploads, known ?? uploads[0]);
        }

        PartitionLog.Delete(directory, partition + CompleteSuffix);
        PartitionLog.Delete(directory, partition + UploadSuffix);
        if (options.Cut?.Staged is { } staged && !StandbyOf(staged, options.SegmentBytes).TryMoveTo(partition + UploadSuffix))
        {
            return new Error(ErrorCode.OffsetNotAvailable, $"the standby's log of partition {partition} is incomplete");
        }

        ILogDirectory own = directory.Subdirectory(partition + UploadSuffix);
        PartitionImport import = new(partition, own, options, environment.Time, environment.Logger) { Level = metadata.Image.Level };
        foreach ((string saved, GroupId id) in options.Groups)
        {
            if (options.HasPrefix && metadata.Image.TryGetGroup(id, out GroupImage? group))
            {
                import.RenamedGroups[TenantName.Unqualified(saved)] = TenantName.Unqualified(group.Name);
            }
        }

        uploads.Add(new Upload(partition, checksum, import));
        return 0L;
    }

    private Result<long> Write(List<Upload> uploads, StagingCall call)
    {
        if (uploads.Find(one => one.Partition == call.Partition) is not { } upload || call.Position > upload.Import.Position)
        {
            return IsComplete(call.Partition) ? Complete : Missing(call.Partition);
        }

        if (Reserve(call) is { } full)
        {
            return full;
        }

        bool continues = false;
        try
        {
            // This replica may be ahead of the others, or the request may be a retry.
            upload.Import.Write(call.Data.Span[(int)Math.Min(upload.Import.Position - call.Position, call.Data.Length)..]);
            continues = !upload.Import.IsComplete;
            return continues ? upload.Import.Position : Seal(upload);
        }
        finally
        {
            environment.Disk.Release(call.Data.Length);
            if (!continues)
            {
                Remove(uploads, upload);
            }
        }
    }

    private Result<long> Extend(List<Upload> uploads, StagingCall call)
    {
        FieldReader from = new(call.Data.Span);
        (StagedLog staged, int segmentBytes, Offset end) = (StagedLog.Read(ref from), from.ReadInt32(), new Offset(from.ReadNumber()));
        ReadOnlyMemory<byte> batches = call.Data[^from.ReadRest().Length..];
        if (from.IsBroken || staged.Head.Source != call.Partition)
        {
            return new Error(ErrorCode.InvalidArgument, "the restore request is malformed");
        }

        bool isImported = uploads.Exists(one => one.Partition == call.Partition) || IsComplete(call.Partition);
        if (isImported && metadata.Image.Role.Mode != ClusterMode.Standby)
        {
            return Complete;
        }

        if (!batches.IsEmpty && Reserve(call) is { } full)
        {
            return full;
        }

        try
        {
            return StandbyOf(staged, segmentBytes).Extend(new OffsetRange(new Offset(call.Position), end), batches).Value;
        }
        finally
        {
            environment.Disk.Release(batches.IsEmpty ? 0 : call.Data.Length);
        }
    }

    private StandbyDirectory StandbyOf(StagedLog staged, int segmentBytes) =>
        new(directory, staged, segmentBytes, UnixMillis.From(environment.Time));

    /// <summary>A restore stops well before the reserve, where publishes to other topics would fail.</summary>
    private Error? Reserve(StagingCall call) =>
        environment.Disk.AllowsPreallocation(call.Data.Length) && environment.Disk.TryAcquire(call.Data.Length)
            ? null
            : new Error(ErrorCode.DiskFull, "its disk has too little free space; free disk space and repeat the restore");

    private bool IsComplete(TopicPartition partition) =>
        directory.Exists(partition + CompleteSuffix) || directory.Exists(partition.ToString());

    private long Seal(Upload upload)
    {
        Span<byte> marker = stackalloc byte[2 * sizeof(int)];
        BinaryPrimitives.WriteUInt32BigEndian(marker, upload.Checksum);
        BinaryPrimitives.WriteInt32BigEndian(marker[sizeof(int)..], upload.Import.Epoch.Value);
        ILogDirectory own = directory.Subdirectory(upload.Partition + UploadSuffix);
        using (ILogFile file = own.Create(MarkerName))
        {
            file.Write(0, marker);
            file.Flush();
        }

        own.Sync();
        directory.Rename(upload.Partition + UploadSuffix, upload.Partition + CompleteSuffix);
        directory.Sync();
        return Complete;
    }

    private Result<long> Install(TopicPartition partition)
    {
        string name = partition.ToString();
        if (!directory.Exists(name) && directory.Exists(name + CompleteSuffix))
        {
            directory.Rename(name + CompleteSuffix, name);
        }

        directory.Sync();
        return ReadMarker(name) is { } marker ? (long)marker.Epoch : Missing(partition);
    }

    /// <summary>Also deletes what earlier restores left here while this node was unreachable.</summary>
    private void Discard(TopicId ended)
    {
        Abandon(upload => IsKnown(upload.Partition.Topic));
        foreach (string name in directory.List().Select(static entry => entry.Name))
        {
            if (name.EndsWith(StandbyDirectory.Suffix, StringComparison.Ordinal))
            {
                if (metadata.Image.Backup is { IsRestoring: false, RestoredCut.Length: > 0 })
                {
                    Delete(name);
                }
            }
            else if (
                TopicId.TryParse(name.Split('-')[0], out TopicId topic)
                && (
                    name.EndsWith(CompleteSuffix, StringComparison.Ordinal)
                        ? IsKnown(topic)
                        : topic == ended && metadata.Image.IsRemoved(topic)
                )
            )
            {
                PartitionLog.Delete(directory, name);
            }
        }
    }

    private void Prune(HashSet<string> kept)
    {
        Abandon(upload => !kept.Contains(upload.Partition.ToString()));
        foreach (LogDirectoryEntry entry in directory.List())
        {
            string name = entry.Name.Split('.')[0];
            if (entry.Name[name.Length..] is CompleteSuffix or StandbyDirectory.Suffix && !kept.Contains(name))
            {
                Delete(entry.Name);
            }
        }
    }

    private void Delete(string name)
    {
        if (PartitionDirectories.TryParse(name.Split('.')[0], out TopicPartition partition))
        {
            lock (stripes[StripeOf(partition)])
            {
                PartitionLog.Delete(directory, name);
            }
        }
    }

    private void Abandon(Predicate<Upload> selects)
    {
        foreach (List<Upload> uploads in stripes)
        {
            lock (uploads)
            {
                uploads.FindAll(selects).ForEach(upload => Remove(uploads, upload));
            }
        }
    }

    private void Remove(List<Upload> uploads, Upload upload)
    {
        uploads.Remove(upload);
        upload.Import.Dispose();
        if (!isClosed)
        {
            PartitionLog.Delete(directory, upload.Partition + UploadSuffix);
        }
    }

    private (uint Checksum, int Epoch)? ReadMarker(string name)
    {
        if (!directory.Exists(name) || !directory.Subdirectory(name).Exists(MarkerName))
        {
            return null;
        }

        Span<byte> marker = stackalloc byte[2 * sizeof(int)];
        using ILogFile file = directory.Subdirectory(name).Open(MarkerName, writable: false);
        return file.Read(0, marker) == marker.Length
            ? (BinaryPrimitives.ReadUInt32BigEndian(marker), BinaryPrimitives.ReadInt32BigEndian(marker[sizeof(int)..]))
            : null;
    }

    private bool IsKnown(TopicId topic) => metadata.Image.TryGetTopic(topic, out _) || metadata.Image.IsDeleted(topic);

    private static Error Missing(TopicPartition partition) =>
        new(ErrorCode.PreconditionFailed, $"uploaded data of partition {partition} is missing; resume the restore");

    /// <param name="Checksum">Of the import options. Replicas with different options would build different logs.</param>
    private sealed record Upload(TopicPartition Partition, uint Checksum, PartitionImport Import);
}
