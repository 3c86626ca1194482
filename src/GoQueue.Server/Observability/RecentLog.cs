using Serilog.Core;
using Serilog.Events;

namespace GoQueue.Server.Observability;

/// <summary>The newest lines of the log, for whoever asks this node what happened. Events are kept as they are and become text only then. Any thread.</summary>
internal sealed class RecentLog : ILogEventSink
{
    /// <summary>Lines kept: hours of an ordinary node, and less than a megabyte.</summary>
    public const int Capacity = 2000;

    private readonly Lock gate = new();
    private readonly Queue<LogEvent> newest = new(Capacity);

    public void Emit(LogEvent logEvent)
    {
        lock (gate)
        {
            if (newest.Count == Capacity)
            {
                newest.Dequeue();
            }

            newest.Enqueue(logEvent);
        }
    }

    /// <summary>At most so many of the newest, oldest first, as text for people.</summary>
    public IReadOnlyList<string> Lines(int count)
    {
        LogEvent[] events;
        lock (gate)
        {
            events = [.. newest.Skip(newest.Count - count)];
        }

        TextLogFormatter formatter = new();
        return [.. events.Select(each =>
        {
            using StringWriter line = new();
            formatter.Format(each, line);
            return line.ToString().TrimEnd();
        })];
    }
}
