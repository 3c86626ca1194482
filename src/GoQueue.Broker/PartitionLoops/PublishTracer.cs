using GoQueue.Broker.Tracing;
using GoQueue.Core.Records;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Records trace events for published messages. An untraced topic costs one settings check per batch and per group commit.
/// </summary>
internal sealed class PublishTracer(PartitionLoop loop, BrokerEnvironment environment)
{
    private readonly TraceBuffer? traces = environment.Traces;
    private volatile UncommittedTraceEvents? uncommittedTraces; // null while the topic is not traced

    public UncommittedTraceEvents? Uncommitted => uncommittedTraces;

    public void TraceReceived(PublishOperation operation)
    {
        if (traces is not null && loop.Topic.Tracing.IsOn)
        {
            operation.ReceivedAt = traces.Now;
            operation.Places =
                new RecordBatchHeader(operation.Batch.Span).Compression == CompressionCodec.None
                    ? RecordPlaces.Of(operation.Batch.Span)
                    : default;
        }
    }

    public void TraceGroup(List<PublishOperation> ordered)
    {
        if (traces is not null && loop.Topic.Tracing.IsOn)
        {
            uncommittedTraces ??= new UncommittedTraceEvents(loop.Partition, traces);
            uncommittedTraces.Add(ordered, loop.Topic);
        }
        else if (uncommittedTraces is { IsEmpty: true })
        {
            uncommittedTraces = null;
        }
    }
}
