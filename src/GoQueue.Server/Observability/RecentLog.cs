using Serilog.Core;
using Serilog.Events;

namespace GoQueue.Server.Observability;

/// <summary>Buffers recent log events for diagnostics and formats them only on request. Thread-safe.</summary>
internal sealed class RecentLog : ILogEventSink
{
    /// <summary>The number of events retained. Covers hours on a typical node, in less than a megabyte.</summary>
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

    /// <summary>Formats up to the given number of the most recent events, oldest first.</summary>
    public IReadOnlyList<string> Lines(int count)
    {
        LogEvent[] events;
        lock (gate)
        {
            events = [.. newest.Skip(newest.Count - count)];
        }

        TextLogFormatter formatter = new();
        return
        [
            .. events.Select(each =>
            {
                using StringWriter line = new();
                formatter.Format(each, line);
                return line.ToString().TrimEnd();
            }),
        ];
    }
}
