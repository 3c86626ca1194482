using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Rejects writes in formats that older releases cannot read, while the cluster still has such nodes (docs/adr/0054). Thread-safe.
/// </summary>
internal sealed class FormatGate(IMetadataLog metadata, IPeerTransport? peers)
{
    /// <summary>Returns null if every replica can read the batch, otherwise InvalidArgument.</summary>
    public Error? Check(ReadOnlySpan<byte> batch) =>
        (metadata.Image.Level == FormatLevel.First && batch.Length >= RecordBatchLayout.HeaderSize && IsNew(new RecordBatchHeader(batch)))
        || (metadata.Image.Level < FeatureLevel.AttemptLimits && AttemptLimit.IsIn(batch))
            ? UnsupportedFormat()
            : null;

    /// <summary>Returns null if every replica can read the records that the operation writes.</summary>
    public Error? Check(in PartitionOperation operation) =>
        operation.Kind switch
        {
            OperationKind.ScheduleMessages
            or OperationKind.CreateSchedule
            or OperationKind.UpsertSchedule
            or OperationKind.Enlist when metadata.Image.Level < FeatureLevel.AttemptLimits && AttemptLimit.MayBeIn(operation.Body.Span) =>
                UnsupportedFormat(),
            OperationKind.ScheduleMessages or OperationKind.CreateSchedule => Require(FeatureLevel.ScheduleWrites),
            _ => null,
        };

    /// <summary>Returns an error (InvalidArgument) if the cluster has not reached the format level.</summary>
    public Error? Require(byte level) => metadata.Image.Level < level ? UnsupportedFormat() : null;

    private static bool IsNew(in RecordBatchHeader header) =>
        header.Compression > CompressionCodec.Snappy || header.HasMessageIds || header.HasFairnessKeys;

    private Error UnsupportedFormat() => CommandLevel.UpgradeRequired(metadata.Image, node => peers?.LevelOf(node));
}
