using System.Threading.Channels;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tracing;

/// <summary>
/// A bounded buffer of unwritten trace events. Callers first check <see cref="Wants"/>, which neither reads messages nor allocates. Adding
/// never blocks; overflow is dropped and counted.
/// </summary>
internal sealed class TraceBuffer(TraceOptions options, TimeProvider time)
{
    private readonly Channel<PendingTraceEvent> waiting = Channel.CreateBounded<PendingTraceEvent>(
        new BoundedChannelOptions(options.MaxWaiting) { SingleReader = true }
    );
    private long dropped;

    public UnixMillis Now => UnixMillis.From(time);

    /// <summary>The number of messages whose events were dropped.</summary>
    public long Dropped => Volatile.Read(ref dropped);

    public ChannelReader<PendingTraceEvent> Reader => waiting.Reader;

    /// <summary>Returns whether an event for these consecutive messages should be recorded.</summary>
    /// <param name="failures">The messages' previous failure count.</param>
    public static bool Wants(TopicSettings topic, Offset first, int count, int failures) =>
        failures > 0 || (topic.Tracing.IsOn && (topic.Tracing.IsFlagged || topic.Tracing.NextPicked(first, 0, count) >= 0));

    public void Add(PendingTraceEvent pendingTraceEvent)
    {
        if (!waiting.Writer.TryWrite(pendingTraceEvent))
        {
            Drop(pendingTraceEvent.Count);
        }
    }

    public void Drop(long messages) => Interlocked.Add(ref dropped, messages);

    public void Complete() => waiting.Writer.TryComplete();
}
