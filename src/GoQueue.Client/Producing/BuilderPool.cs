using System.Collections.Concurrent;
using GoQueue.Core.Records;

namespace GoQueue.Client.Producing;

/// <summary>Pools batch builders and their buffers. Thread-safe. The producer disposes it.</summary>
internal sealed class BuilderPool : IDisposable
{
    /// <summary>The maximum total buffer size of idle builders.</summary>
    public const long MaxIdleBytes = 16 << 20;

    private readonly ConcurrentQueue<RecordBatchBuilder> idle = new();
    private int rented;
    private long idleBytes;
    private volatile bool disposed;

    /// <summary>Encoders in use; 0 when nothing leaks.</summary>
    public int Rented => Volatile.Read(ref rented);

    public long IdleBytes => Volatile.Read(ref idleBytes);

    public RecordBatchBuilder Rent(PriorityLane lane, CompressionCodec codec, bool isTransactional = false)
    {
        Interlocked.Increment(ref rented);
        if (idle.TryDequeue(out RecordBatchBuilder? builder))
        {
            Interlocked.Add(ref idleBytes, -builder.Capacity);
        }

        builder ??= new RecordBatchBuilder();
        builder.Reset(lane: lane, codec: codec, isTransactional: isTransactional);
        return builder;
    }

    public void Return(RecordBatchBuilder builder)
    {
        Interlocked.Decrement(ref rented);
        if (Interlocked.Add(ref idleBytes, builder.Capacity) <= MaxIdleBytes && !disposed)
        {
            idle.Enqueue(builder);
            return;
        }

        Interlocked.Add(ref idleBytes, -builder.Capacity);
        builder.Dispose();
    }

    public void Dispose()
    {
        disposed = true;
        while (idle.TryDequeue(out RecordBatchBuilder? builder))
        {
            builder.Dispose();
        }
    }
}
