using System.Collections.Concurrent;
using GoQueue.Broker.Tracing;

namespace GoQueue.Server.Api.Traces;

/// <summary>
/// Passes recorded steps on to somewhere that may be slow or away. It has a thread of its own and a bounded queue: what does not fit is dropped and counted, and nobody waits.
/// </summary>
internal abstract class TraceOutput : ITraceExporter, IDisposable
{
    /// <summary>Writes of up to a mebibyte; each holds what was recorded in a tenth of a second.</summary>
    private const int MaxWaiting = 64;

    /// <summary>What waits at a stop gets so long; the files have it anyway.</summary>
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(1);

    private readonly BlockingCollection<byte[]> waiting = new(MaxWaiting);
    private readonly Thread thread;
    private long passed;
    private long dropped;

    protected TraceOutput(string name)
    {
        thread = new Thread(Run) { IsBackground = true, Name = name };
        thread.Start();
    }

    /// <summary>Steps, or spans made of them, that arrived.</summary>
    public long Passed => Volatile.Read(ref passed);

    /// <summary>Those that did not.</summary>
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
        if (thread.Join(Farewell))
        {
            Close();
            waiting.Dispose();
        }
    }

    protected void Pass(long count) => Interlocked.Add(ref passed, count);

    protected void Drop(long count) => Interlocked.Add(ref dropped, count);

    /// <summary>May block. Counts what it passes on and drops.</summary>
    /// <param name="lines">JSON objects, each ended by a line feed.</param>
    protected abstract void Write(byte[] lines);

    protected virtual void Close()
    {
    }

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
                Drop(lines.AsSpan().Count((byte)'\n')); // a pipe that nobody reads any more
            }
        }
    }
}
