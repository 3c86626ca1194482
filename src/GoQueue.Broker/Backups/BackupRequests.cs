using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.Backups;

/// <summary>Exports the metadata and the partitions for a backup (docs/internals/formats/backup.md). Thread-safe.</summary>
public sealed class BackupRequests
{
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly IPartitionRequests routes;

    internal BackupRequests(BrokerEnvironment environment, IMetadataLog metadata, IPartitionRequests routes)
    {
        this.environment = environment;
        this.metadata = metadata;
        this.routes = routes;
    }

    /// <summary>
    /// Returns the current metadata, for <see cref="BackupEntries"/>. Errors: MetadataUnavailable, PreconditionFailed (a node needs an
    /// upgrade).
    /// </summary>
    public async ValueTask<Result<MetadataImage>> ReadMetadataAsync(CancellationToken cancellationToken) =>
        await CheckClusterAsync(environment, metadata, cancellationToken) is { } error ? error : metadata.Image;

    /// <summary>Returns the next chunk. Errors: PreconditionFailed (start again), and those of a partition operation.</summary>
    /// <param name="cursors">True for the group cursors, false for the log.</param>
    /// <param name="token">From the previous chunk; empty for the first.</param>
    public async ValueTask<Result<ExportChunk>> ExportPartitionAsync(
        TopicPartition partition,
        bool cursors,
        ReadOnlyMemory<byte> token,
        CancellationToken cancellationToken
    )
    {
        PartitionOperation operation = new(cursors ? OperationKind.ExportCursors : OperationKind.ExportLog, token) { IsIdempotent = true };
        using OperationReply reply = await routes.OperateAsync(partition, operation, cancellationToken);
        return reply.Error.Code == ErrorCode.None ? ExportChunk.Read(reply.Body.Span) : reply.Error;
    }

    internal static void AddOperations(OperationTable table, BrokerEnvironment environment, IMetadataLog metadata)
    {
        table.Add(OperationKind.CopyPartition, call => PartitionCopier.HandleAsync(call, environment));
        table.Add(OperationKind.EstimateTiered, call => TieredEstimates.HandleAsync(call, environment));
        table.Add(OperationKind.ExportCursors, async call =>
            ExportChunk.ToReply(await CursorExport.ReadAsync(call.Partition, metadata, call.Operation.Body, call.Cancellation))
        );
        table.Add(OperationKind.ExportLog, async call =>
            ExportChunk.ToReply(await new LogExport(call.Partition, environment).ReadAsync(call.Operation.Body, call.Cancellation))
        );
    }

    /// <summary>Brings the local metadata up to date, and checks that every node supports backups.</summary>
    internal static async ValueTask<Error?> CheckClusterAsync(
        BrokerEnvironment environment,
        IMetadataLog metadata,
        CancellationToken cancellationToken
    ) =>
        await environment.CatchUpAsync(cancellationToken)
        ?? (
            metadata.Image.Level >= FeatureLevel.Backups
                ? null
                : new Error(
                    ErrorCode.PreconditionFailed,
                    CommandLevel.UpgradeRequired(metadata.Image, node => environment.Peers?.LevelOf(node)).Detail
                )
        );
}
