using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Connections;

/// <summary>
/// The byte-bounded send queue of a connection. A thread that adds a frame while no writer is active becomes the writer until the queue is
/// empty. Bytes count until the send completes, so the limit includes in-flight data.
/// </summary>
internal sealed class FrameQueue(PeerChannel channel)
{
    private readonly Lock gate = new();
    private readonly Queue<OutgoingFrame> frames = new();
    private readonly long bound = PeerLimits.MaxQueuedBytes(channel);
    private TaskCompletionSource? idle; // set while a caller waits for the writer to finish
    private long queuedBytes;
    private bool isWriting;
    private bool closed;

    /// <summary>Frames added since the beginning.</summary>
    public long Added { get; private set; }

    /// <summary>A failed write closes the queue before the connection ends.</summary>
    public bool IsClosed => Volatile.Read(ref closed);

    /// <summary>Enqueues a frame. Returns false if the queue is full or closed; the caller then keeps ownership.</summary>
    /// <param name="mustWrite">True if the caller has become the writer and must call <see cref="TryTake"/> until it returns false.</param>
    public bool TryAdd(in OutgoingFrame frame, out bool mustWrite)
    {
        mustWrite = false;
        long cost = Cost(frame);
        lock (gate)
        {
            // An empty queue accepts any frame. Keep-alives and error replies (at most one per call) are always accepted, so every call
            // gets a response while the connection is open.
            if (closed || (queuedBytes > 0 && queuedBytes + cost > bound && frame.Type is not (FrameType.KeepAlive or FrameType.Refusal)))
            {
                return false;
            }

            queuedBytes += cost;
            Added++;
            frames.Enqueue(frame);
            mustWrite = !isWriting;
            isWriting = true;
            return true;
        }
    }

    /// <summary>Completes when no writer is active. After <see cref="Close"/>, no new writer can start.</summary>
    public Task WhenIdleAsync()
    {
        lock (gate)
        {
            return isWriting
                ? (idle ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                : Task.CompletedTask;
        }
    }

    /// <summary>
    /// Moves frames into <paramref name="taken"/>, up to about the given size. Only the writer calls this. Returns false if there are none,
    /// which ends the caller's role as writer.
    /// </summary>
    public bool TryTake(List<OutgoingFrame> taken, int maxFrames, long maxBytes)
    {
        lock (gate)
        {
            long bytes = 0;
            while (!closed && taken.Count < maxFrames && bytes < maxBytes && frames.TryDequeue(out OutgoingFrame frame))
            {
                frame.Call?.MarkSent();
                bytes += frame.PayloadLength;
                taken.Add(frame);
            }

            if (taken.Count == 0)
            {
                isWriting = false;
                idle?.TrySetResult();
                idle = null;
            }

            return taken.Count > 0;
        }
    }

    /// <summary>Releases frames that the writer has sent or abandoned.</summary>
    public void Done(List<OutgoingFrame> taken)
    {
        long bytes = 0;
        foreach (OutgoingFrame frame in taken)
        {
            bytes += Cost(frame);
            frame.Release();
        }

        taken.Clear();
        lock (gate)
        {
            queuedBytes -= bytes;
        }
    }

    /// <summary>Rejects further frames and drops the queued ones.</summary>
    public void Close()
    {
        lock (gate)
        {
            closed = true;
            while (frames.TryDequeue(out OutgoingFrame frame))
            {
                frame.Release();
            }
        }
    }

    private static long Cost(in OutgoingFrame frame) => PeerLimits.FrameOverhead + frame.PayloadLength;
}
