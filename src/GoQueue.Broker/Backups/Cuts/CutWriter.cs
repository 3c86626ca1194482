using System.Collections.Concurrent;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Writes one backup while the cluster is in use. Throws <see cref="BackupException"/>.</summary>
/// <remarks>
/// 1. Every leader copies its partition up to its high watermark, the mark.
/// 2. A quorum read returns the metadata, which decides the outcome of every transaction.
/// 3. Every leader copies up to its new high watermark. The partition is cut before the first commit that step 2 had not decided.
/// A transaction's writes precede its decision, and its markers follow the decision. Each cut therefore includes all writes of the decided
/// transactions and no commit of any other.
/// </remarks>
internal sealed class CutWriter(BackupServices services, BackupStore store, BackupProgress progress, CancellationToken cancellationToken)
{
    private const int MaxPasses = 4;

    /// <summary>After a slower pass, step 1 is repeated, so that step 3 has little to copy and few acknowledgements are omitted.</summary>
    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<TopicPartition, PartitionCopy> copies = new();

    /// <summary>Doubles after a timeout: an unresponsive leader delays the backup briefly, but a large snapshot gets enough time.</summary>
    private TimeSpan callTimeout = 4 * PartitionCopier.TargetCallTime;
    private bool hasTimedOut;
    private Generation generation;
    private long number;
    private UnixMillis passStarted;

    public static Error Restoring { get; } =
        new(
            ErrorCode.PreconditionFailed,
            "the restore of this cluster is unfinished; if it was interrupted, run `goqueue cluster restore` again"
        );

    /// <param name="checksReusedParts">Whether to list the parts of earlier backups, and to replace those that are missing.</param>
    public async Task<(CutName Name, CutManifest Manifest)> WriteAsync(bool checksReusedParts)
    {
        if ((await services.ReadMetadataAsync(cancellationToken)).Backup is { IsRestoring: true })
        {
            throw new BackupException(Restoring);
        }

        generation = await services.Claims.RequireAsync(store, cancellationToken);
        await LoadPreviousAsync(checksReusedParts);
        CutManifest manifest = await BackupSteps.RetryAsync(CutAsync, services.Time, cancellationToken);
        if (!manifest.Parts.All(await store.ListPartsAsync(generation, number, cancellationToken)))
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"{store.Url} lacks objects that the nodes have uploaded; a directory must be shared by all nodes"
            );
        }

        MetadataImage stored = CutMetadata.WithSchemasOf(manifest.Image, await services.ReadMetadataAsync(cancellationToken));
        ReadOnlyMemory<byte> bytes = (manifest with { Image = stored }).Encode();
        CutName name = new(generation, number, passStarted, manifest.Image.Version, Crc32C.Compute(bytes.Span));
        await services.Claims.RequireAsync(store, cancellationToken);
        await store.PutAsync(name.Key, bytes, cancellationToken);
        return (name, await store.ReadAsync(name, cancellationToken));
    }

    private async Task LoadPreviousAsync(bool checksParts)
    {
        CutName? previous = (await store.ListCutsAsync(generation, cancellationToken)).LastOrDefault();
        number = (previous?.Number ?? 0) + 1;
        if (previous is null)
        {
            return;
        }

        // A corrupt backup must not prevent the next one, which then reuses nothing.
        Result<CutManifest> manifest = await BackupSteps.CatchAsync(() => store.ReadAsync(previous, cancellationToken));
        Func<BackupPart, bool> exists = checksParts ? await store.ListPartsAsync(generation, null, cancellationToken) : static _ => true;
        PartitionCopy[] reusable = manifest.Error.Code == ErrorCode.CorruptLog ? [] : manifest.OrThrow().Partitions;
        foreach (PartitionCopy copy in reusable.Where(copy => copy.Parts.All(exists)))
        {
            copies[copy.Partition] = copy with { RangesEnd = Offset.Zero };
        }
    }

    private async Task<CutManifest> CutAsync()
    {
        (callTimeout, hasTimedOut) = (hasTimedOut ? 2 * callTimeout : callTimeout, false);
        MetadataImage image;
        int passes = 0;
        long started;
        do
        {
            (started, passStarted) = (services.Time.GetTimestamp(), UnixMillis.From(services.Time));
            image = await MarkAllAsync();
        } while (services.Time.GetElapsedTime(started) > ShortPass && ++passes < MaxPasses);

        TopicPartition[] partitions = PartitionsOf(image);
        await BackupSteps.ForEachAsync(partitions, services.Concurrency, async partition =>
        {
            CopyCall finished = await CallAsync(CopyStep.Finish, partition);
            Offset end = finished
                .Commits.Where(commit => !CutMetadata.HasDecided(image, commit.Marker) && !services.IgnoresCut)
                .Select(static commit => commit.Offset)
                .FirstOrDefault(finished.Copy.End);
            copies[partition] = finished.Copy with { CutEnd = end };
        });
        return new CutManifest(image, Array.ConvertAll(partitions, partition => copies[partition]));
    }

    /// <summary>Returns an image that was read after the marks of all its partitions.</summary>
    private async Task<MetadataImage> MarkAllAsync()
    {
        HashSet<TopicPartition> marked = [];
        for (int round = 0; round <= 2 * MaxPasses; round++)
        {
            MetadataImage image = await services.ReadMetadataAsync(cancellationToken);
            TopicPartition[] added = Array.FindAll(PartitionsOf(image), marked.Add);
            if (added.Length == 0)
            {
                return image;
            }

            // Failing before the first upload keeps a long outage from filling the store with unused parts.
            int offline = Array.FindIndex(added, id =>
                image.TryGetPartition(id, out PartitionImage? partition) && partition.Leader is null
            );
            if (offline >= 0)
            {
                throw Failure(added[offline], new Error(ErrorCode.OffsetNotAvailable, "it has no leader"));
            }

            progress.Start(marked.Count, marked.Count - added.Length);
            await BackupSteps.ForEachAsync(added, services.Concurrency, MarkAsync);
        }

        throw new BackupException(ErrorCode.OffsetNotAvailable, "partitions are being added faster than the backup copies them");
    }

    private async Task MarkAsync(TopicPartition partition)
    {
        CopyCall response = await CallAsync(CopyStep.Begin, partition);
        while (!response.Copy.HasReachedMark)
        {
            response = await CallAsync(CopyStep.Continue, partition);
        }

        progress.Advance();
    }

    private async Task<CopyCall> CallAsync(CopyStep step, TopicPartition partition)
    {
        CopyCall call = new(
            step,
            store.IsTieringStore ? string.Empty : store.Url,
            generation,
            number,
            copies.GetOrAdd(partition, PartitionCopy.Empty)
        );
        PartitionOperation operation = new(OperationKind.CopyPartition, call.Encode()) { Timeout = callTimeout };
        long started = services.Time.GetTimestamp();
        using OperationReply reply = await services.Routes.OperateAsync(partition, operation, cancellationToken);
        if (reply.Error.Code != ErrorCode.None && services.Time.GetElapsedTime(started) > callTimeout / 2)
        {
            hasTimedOut = true;
        }

        CopyCall response =
            reply.Error.Code == ErrorCode.None ? CopyCall.Read(reply.Body.Span).OrThrow() : throw Failure(partition, reply.Error);
        copies[partition] = response.Copy;
        return response;
    }

    private BackupException Failure(TopicPartition partition, Error error) =>
        new(
            error.Code is ErrorCode.UnknownTopic or ErrorCode.UnknownPartition ? ErrorCode.OffsetNotAvailable : error.Code,
            $"cannot back up partition {partition.Partition} of "
                + $"{(services.Metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic) ? $"topic {topic.Name}" : "a deleted topic")}: {error.Detail}"
        );

    private TopicPartition[] PartitionsOf(MetadataImage image) =>
        [
            .. from topic in image.Topics
            where topic.Settings.Tiered || !store.IsTieringStore || services.Environment.Backup is { IncludesAllTopics: true }
            from partition in topic.Partitions
            select new TopicPartition(topic.Id, partition.Index),
        ];
}
