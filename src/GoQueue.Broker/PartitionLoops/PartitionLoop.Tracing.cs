using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Trace events for published messages. An untraced topic costs one settings check per batch and per group commit.</summary>
internal sealed partial class PartitionLoop
{
    private readonly TraceBuffer? traces;
    private volatile UncommittedTraceEvents? uncommittedTraces; // null while the topic is not traced

    /// <summary>For tests: whether publishes are being traced.</summary>
    internal bool IsTraced => uncommittedTraces is not null;

    private void TraceReceived(PublishOperation operation)
    {
        if (traces is not null && Topic.Tracing.IsOn)
        {
            operation.ReceivedAt = traces.Now;
            operation.Places =
                new RecordBatchHeader(operation.Batch.Span).Compression == CompressionCodec.None
                    ? RecordPlaces.Of(operation.Batch.Span)
                    : default;
        }
    }

    private void TraceGroup()
    {
        if (traces is not null && Topic.Tracing.IsOn)
        {
            uncommittedTraces ??= new UncommittedTraceEvents(Partition, traces);
            uncommittedTraces.Add(ordered, Topic);
        }
        else if (uncommittedTraces is { IsEmpty: true })
        {
            uncommittedTraces = null;
        }
    }
}
