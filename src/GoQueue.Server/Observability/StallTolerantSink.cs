using System.Collections.Concurrent;
using Serilog.Core;
using Serilog.Events;

namespace GoQueue.Server.Observability;

/// <summary>
/// Writes log events on its own thread, so that a log file on a hung disk cannot block the node. A caller waits until its event is
/// written, which keeps the last lines of a process that exits. While the output is stalled, callers do not wait, and events beyond the
/// queue's capacity are dropped.
/// </summary>
internal sealed class StallTolerantSink : ILogEventSink, IDisposable
{
    private const int Capacity = 10_000;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);

    private readonly BlockingCollection<(LogEvent Event, TaskCompletionSource Written)> queue = new(Capacity);
    private readonly ILogEventSink output;
    private readonly Thread writer;
    private volatile bool isStalled;

    public StallTolerantSink(ILogEventSink output)
    {
        this.output = output;
        writer = new Thread(Write) { IsBackground = true, Name = "log" };
        writer.Start();
    }

    public void Emit(LogEvent logEvent)
    {
        TaskCompletionSource written = new();
        if (!queue.IsAddingCompleted && queue.TryAdd((logEvent, written)) && !isStalled && !written.Task.Wait(MaxWait))
        {
            isStalled = true;
        }
    }

    public void Dispose()
    {
        queue.CompleteAdding();
        if (writer.Join(MaxWait * 8))
        {
            queue.Dispose();
        }
    }

    private void Write()
    {
        foreach ((LogEvent logEvent, TaskCompletionSource written) in queue.GetConsumingEnumerable())
        {
            output.Emit(logEvent);
            written.SetResult();
            isStalled &= queue.Count > 0;
        }
    }
}
