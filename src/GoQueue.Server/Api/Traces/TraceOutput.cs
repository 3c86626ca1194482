using System.Collections.Concurrent;
using GoQueue.Broker.Tracing;

namespace GoQueue.Server.Api.Traces;

/// <summary>
/// Exports trace events to a destination that may be slow or down, using a dedicated thread and a bounded queue. Never blocks callers;
/// overflow is dropped and counted.
/// </summary>
internal abstract class TraceOutput : ITraceExporter, IDisposable
{
    /// <summary>The queue capacity in writes. Each holds 100 ms of events, up to 1 MiB.</summary>
    private const int MaxWaiting = 64;

    /// <summary>How long shutdown waits for queued events. The node's trace files contain them regardless.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1);

    private readonly BlockingCollection<byte[]> waiting = new(MaxWaiting);
    private readonly Thread thread;
    private long passed;
    private long dropped;

    protected TraceOutput(string name)
    {
        thread = new Thread(Run) { IsBackground = true, Name = name };
        thread.Start();
    }

    /// <summary>The number of events or spans exported.</summary>
    public long Passed => Volatile.Read(ref passed);

    /// <summary>The number of events or spans dropped.</summary>
    public long Dropped => Volatile.Read(ref dropped);

    public void Export(ReadOnlySpan<byte> lines)
    {
        if (waiting.IsAddingCompleted || !waiting.TryAdd(lines.ToArray()))
        {
            Drop(lines.Count((byte)'\n'));
        }
    }

    public void Dispose()
    {
        waiting.CompleteAdding();
        if (thread.Join(ShutdownTimeout))
        {
            Close();
            waiting.Dispose();
        }
    }

    protected void Pass(long count) => Interlocked.Add(ref passed, count);

    protected void Drop(long count) => Interlocked.Add(ref dropped, count);

    /// <summary>Exports events and counts them as passed or dropped. May block.</summary>
    /// <param name="lines">JSON objects, each ended by a line feed.</param>
    protected abstract void Write(byte[] lines);

    protected virtual void Close() { }

    private void Run()
    {
        foreach (byte[] lines in waiting.GetConsumingEnumerable())
        {
            try
            {
                Write(lines);
            }
            catch (IOException)
            {
                Drop(lines.AsSpan().Count((byte)'\n')); // broken pipe
            }
        }
    }
}
