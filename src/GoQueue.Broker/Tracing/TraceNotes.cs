using System.Threading.Channels;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tracing;

/// <summary>
/// Steps that wait to be written. Who has one to tell asks <see cref="Wants"/> first, which reads no message and allocates nothing, and never waits: what does not fit is dropped and counted.
/// </summary>
internal sealed class TraceNotes(TraceOptions options, TimeProvider time)
{
    private readonly Channel<TraceNote> waiting = Channel.CreateBounded<TraceNote>(new BoundedChannelOptions(options.MaxWaiting) { SingleReader = true });
    private long dropped;

    public UnixMillis Now => UnixMillis.From(time);

    /// <summary>Messages of which a step was dropped.</summary>
    public long Dropped => Volatile.Read(ref dropped);

    public ChannelReader<TraceNote> Reader => waiting.Reader;

    /// <summary>Whether a step of neighbouring messages is recorded.</summary>
    /// <param name="failures">How often they failed before.</param>
    public static bool Wants(TopicSettings topic, Offset first, int count, int failures) =>
        failures > 0 || (topic.Tracing.IsOn && (topic.Tracing.IsFlagged || topic.Tracing.NextPicked(first, 0, count) >= 0));

    public void Add(TraceNote note)
    {
        if (!waiting.Writer.TryWrite(note))
        {
            Drop(note.Count);
        }
    }

    public void Drop(long messages) => Interlocked.Add(ref dropped, messages);

    public void Complete() => waiting.Writer.TryComplete();
}
