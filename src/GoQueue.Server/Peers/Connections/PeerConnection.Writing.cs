using System.Buffers;
using GoQueue.Core;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Connections;

/// <summary>The write path: the current writer sends the queued frames in one vectored write.</summary>
internal sealed partial class PeerConnection
{
    private const int MaxFramesPerSend = 128;
    private const long MaxBytesPerSend = 1 << 20;

    /// <summary>Payloads up to this size are copied after their header, which is cheaper than another vector entry.</summary>
    private const int CopiedPayloadBytes = 1 << 10;

    /// <summary>The maximum vector entries per send; the platform allows 1024. A reply with more slices takes several sends.</summary>
    private const int MaxParts = 512;

    // Owned by the current writer.
    private readonly List<OutgoingFrame> taken = new(MaxFramesPerSend);
    private readonly List<ArraySegment<byte>> parts = new(2 * MaxFramesPerSend);
    private byte[]? scratch;

    /// <summary>
    /// Drains the queue. The first send runs on the enqueuing thread, because it usually completes synchronously and costs less than a
    /// thread switch. Later sends run on the thread pool, so the caller is not delayed by other callers' frames.
    /// </summary>
    private async Task WriteAsync()
    {
        try
        {
            bool isCallers = true;
            while (queue.TryTake(taken, MaxFramesPerSend, MaxBytesPerSend))
            {
                if (!isCallers)
                {
                    await Task.Yield();
                }

                isCallers = false;
                try
                {
                    await SendAsync(scratch ??= ArrayPool<byte>.Shared.Rent(MaxFramesPerSend * (FrameHeader.Size + CopiedPayloadBytes)));
                }
                catch (Exception failure)
                {
                    FailedToWrite(failure);
                }
                finally
                {
                    parts.Clear();
                    queue.Done(taken);
                }
            }
        }
        catch (Exception failure)
        {
            FailedToWrite(failure);
        }
    }

    /// <summary>Closes the connection on another thread, because closing invokes callbacks and this thread may hold locks.</summary>
    private void FailedToWrite(Exception failure)
    {
        queue.Close(); // a partial frame may have been sent, so nothing may follow it
        ThreadPool.UnsafeQueueUserWorkItem(
            static state => state.Connection.EndAfter(state.Failure),
            (Connection: this, Failure: failure),
            preferLocal: false
        );
    }

    private void EndAfter(Exception failure)
    {
        if (IsNetworkFailure(failure))
        {
            End(ConnectionEnd.ClosedByPeer);
        }
        else
        {
            Log.ConnectionFailed(log, Peer.Node, Channel, failure);
            End(ConnectionEnd.EndedHere);
        }
    }

    private async ValueTask SendAsync(byte[] scratch)
    {
        int used = 0; // bytes used in scratch, which has space for every frame
        int open = 0; // start of the scratch bytes not yet added to parts
        foreach (OutgoingFrame frame in taken)
        {
            Span<byte> header = scratch.AsSpan(used, FrameHeader.Size);
            used += FrameHeader.Size;
            uint crc = 0;
            if (frame.Payload is { Length: > 0 } payload)
            {
                crc = Crc32C.Compute(payload.Span);
                if (payload.Length <= CopiedPayloadBytes)
                {
                    payload.Span.CopyTo(scratch.AsSpan(used));
                    used += payload.Length;
                }
            }

            foreach (BufferSlice slice in frame.Body ?? [])
            {
                crc = Crc32C.Append(crc, slice.Span);
            }

            new FrameHeader(frame.Type, Channel, frame.Kind, frame.Correlation, (int)frame.PayloadLength, crc).Write(header);
            if (frame.Payload is { Length: > CopiedPayloadBytes } large)
            {
                CloseOpen();
                parts.Add(PeerWire.Segment(large.Memory));
            }

            foreach (BufferSlice slice in frame.Body ?? [])
            {
                CloseOpen();
                parts.Add(PeerWire.Segment(slice.Memory));
                if (parts.Count >= MaxParts)
                {
                    await wire.SendAsync(parts);
                    parts.Clear();
                }
            }
        }

        CloseOpen();
        await wire.SendAsync(parts);
        parts.Clear();

        void CloseOpen()
        {
            if (used > open)
            {
                parts.Add(new ArraySegment<byte>(scratch, open, used - open));
                open = used;
            }
        }
    }
}
