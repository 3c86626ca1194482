using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Keeps out of the logs of partitions what replicas on nodes of an older release do not read, as long as the cluster has such nodes (docs/adr/0054). Any thread.</summary>
internal sealed class FormatGate(IMetadataLog metadata, IPeerTransport? peers)
{
    /// <summary>Null when every replica can read it. Code: InvalidArgument.</summary>
    public Error? Refuse(ReadOnlySpan<byte> batch) => metadata.Image.Level == FormatLevel.First && batch.Length >= RecordBatchLayout.HeaderSize && IsNew(new RecordBatchHeader(batch)) ? Refusal() : null;

    /// <summary>The same of what an operation would write.</summary>
    public Error? Refuse(OperationKind operation) =>
        operation is OperationKind.ScheduleMessages or OperationKind.CreateSchedule && metadata.Image.Level == FormatLevel.First ? Refusal() : null;

    /// <summary>Returns an error (InvalidArgument) if the cluster has not reached the format level.</summary>
    public Error? Require(byte level) => metadata.Image.Level < level ? Refusal() : null;

    private static bool IsNew(in RecordBatchHeader header) => header.Compression > CompressionCodec.Snappy || header.HasMessageIds || header.HasFairnessKeys;

    private Error Refusal() => CommandLevel.Refuse(metadata.Image, node => peers?.LevelOf(node));
}
