using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>What was recorded of messages, on all nodes. Any thread.</summary>
public interface ITraceRequests
{
    /// <summary>The messages of one trace, oldest first. Empty when nothing was recorded, or is kept no longer.</summary>
    /// <param name="traceId">32 lower-case hexadecimal digits.</param>
    ValueTask<TraceAnswer> GetAsync(string traceId, Func<string, bool>? maySee, CancellationToken cancellationToken);

    /// <summary>Newest first.</summary>
    ValueTask<TraceAnswer> SearchAsync(TraceSearch search, CancellationToken cancellationToken);

    /// <summary>One for each group whose last recorded reset over the offset skipped it.</summary>
    ValueTask<IReadOnlyList<SkippingReset>> FindSkipsAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken);

    /// <summary>In order of node names.</summary>
    ValueTask<IReadOnlyList<TraceFigures>> DescribeAsync(CancellationToken cancellationToken);
}
