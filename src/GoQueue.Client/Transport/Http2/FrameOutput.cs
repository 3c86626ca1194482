using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// Writes the frames of one connection. Control frames are queued without waiting. Callers send data directly from their buffers, with many
/// frames per system call. Frames are never interleaved, and queued control frames go first, in order. Thread-safe.
/// </summary>
/// <param name="stream">The stream to write to when a vectored socket write is not possible.</param>
/// <param name="socket">The connection itself when it is not encrypted; else null.</param>
internal sealed class FrameOutput(Stream stream, Socket? socket)
{
    /// <summary>
    /// The size limit of queued control frames. Only a server that keeps requesting replies without reading them reaches it.
    /// </summary>
    private const int MaxQueuedBytes = 256 << 10;

    /// <summary>The size of the staging buffer for TLS writes.</summary>
    private const int StagingBytes = 128 << 10;

    private readonly SemaphoreSlim writeLock = new(1, 1);
    private readonly Lock gate = new();
    private readonly List<ArraySegment<byte>> pieces = []; // guarded by the write semaphore, like the arrays below
    private readonly Dictionary<int, int> windows = []; // by stream: position of its queued WINDOW_UPDATE increment
    private byte[] queued = new byte[256];
    private byte[] leaving = new byte[256];
    private byte[] heads = [];
    private byte[] staging = [];
    private int queuedBytes;
    private volatile Exception? broken; // a frame may be partly written, so no more can follow

    private bool HasQueued => Volatile.Read(ref queuedBytes) > 0;

    /// <summary>Queues complete frames; <see cref="Flush"/> sends them.</summary>
    public void Enqueue(ReadOnlySpan<byte> frames)
    {
        lock (gate)
        {
            int needed = queuedBytes + frames.Length;
            if (needed > MaxQueuedBytes)
            {
                throw new Http2Violation(
                    Http2Error.EnhanceYourCalm,
                    $"{queuedBytes} bytes of replies are unread, and the server requests more"
                );
            }

            if (needed > queued.Length)
            {
                Array.Resize(ref queued, Math.Max(needed, queued.Length * 2));
            }

            frames.CopyTo(queued.AsSpan(queuedBytes));
            Volatile.Write(ref queuedBytes, needed);
        }
    }

    /// <summary>Queues a WINDOW_UPDATE, or adds to one that is already queued, which bounds their number.</summary>
    /// <param name="call">The stream ID; 0 for the connection.</param>
    /// <param name="bytes">The window increment.</param>
    public void EnqueueWindowUpdate(int call, int bytes)
    {
        lock (gate)
        {
            if (!windows.TryGetValue(call, out int at))
            {
                Span<byte> frame = stackalloc byte[FrameHeader.Size + sizeof(int)];
                new FrameHeader(sizeof(int), FrameType.WindowUpdate, FrameFlags.None, call).Write(frame);
                Enqueue(frame);
                windows[call] = at = queuedBytes - sizeof(int);
            }

            BinaryPrimitives.WriteInt32BigEndian(queued.AsSpan(at), BinaryPrimitives.ReadInt32BigEndian(queued.AsSpan(at)) + bytes);
        }
    }

    /// <summary>Sends the queued frames, or leaves them to the active writer.</summary>
    public void Flush()
    {
        if (HasQueued && writeLock.Wait(0))
        {
            _ = SendQueuedAsync();
        }
    }

    /// <summary>Sends one stream's data after the queued frames.</summary>
    /// <param name="call">The stream ID.</param>
    /// <param name="data">Array-backed data, which must not be modified until the send completes.</param>
    /// <param name="maxFrameBytes">The server's maximum frame size.</param>
    /// <param name="isLast">Whether to set END_STREAM.</param>
    public async ValueTask SendAsync(int call, ReadOnlyMemory<byte> data, int maxFrameBytes, bool isLast)
    {
        await writeLock.WaitAsync().ConfigureAwait(false);
        try
        {
            if (broken is { } before)
            {
                throw new IOException($"the connection is broken: {before.Message}", before);
            }

            if (socket is not null && MemoryMarshal.TryGetArray(data, out ArraySegment<byte> array))
            {
                await SendPiecesAsync(socket, call, array, maxFrameBytes, isLast).ConfigureAwait(false);
            }
            else
            {
                await SendCopiesAsync(call, data, maxFrameBytes, isLast).ConfigureAwait(false);
            }
        }
        catch (Exception problem)
        {
            broken ??= problem;
            throw new IOException(problem.Message, problem);
        }
        finally
        {
            writeLock.Release();
        }

        Flush(); // frames queued during this write
    }

    /// <summary>Sends the queued frames. Never throws; the receive loop detects a broken connection.</summary>
    private async Task SendQueuedAsync()
    {
        bool goesOn = true;
        while (goesOn)
        {
            try
            {
                await stream.WriteAsync(TakeQueued()).ConfigureAwait(false);
                await stream.FlushAsync().ConfigureAwait(false);
            }
            catch (Exception problem)
            {
                broken ??= problem;
            }

            writeLock.Release();
            // Recheck after releasing: a thread that queued frames earlier found the semaphore taken.
            goesOn = broken is null && HasQueued && writeLock.Wait(0);
        }
    }

    private async ValueTask SendPiecesAsync(Socket to, int call, ArraySegment<byte> data, int maxFrameBytes, bool isLast)
    {
        pieces.Clear();
        ReadOnlyMemory<byte> first = TakeQueued();
        int bytes = first.Length;
        if (bytes > 0)
        {
            pieces.Add(new ArraySegment<byte>(leaving, 0, bytes));
        }

        int frames = Math.Max(1, (data.Count + maxFrameBytes - 1) / maxFrameBytes);
        if (heads.Length < frames * FrameHeader.Size)
        {
            heads = new byte[frames * FrameHeader.Size];
        }

        for (int frame = 0; frame < frames; frame++)
        {
            ArraySegment<byte> content = data.Slice(frame * maxFrameBytes, Math.Min(maxFrameBytes, data.Count - (frame * maxFrameBytes)));
            ArraySegment<byte> head = new(heads, frame * FrameHeader.Size, FrameHeader.Size);
            HeadOf(call, content.Count, isLast && frame == frames - 1).Write(head);
            pieces.Add(head);
            if (content.Count > 0)
            {
                pieces.Add(content);
            }

            bytes += FrameHeader.Size + content.Count;
        }

        int sent = await to.SendAsync(pieces, SocketFlags.None).ConfigureAwait(false);
        if (sent != bytes)
        {
            throw new IOException($"the connection accepted only {sent} of {bytes} bytes");
        }
    }

    private async ValueTask SendCopiesAsync(int call, ReadOnlyMemory<byte> data, int maxFrameBytes, bool isLast)
    {
        if (HasQueued)
        {
            await stream.WriteAsync(TakeQueued()).ConfigureAwait(false);
        }

        staging = staging.Length == 0 ? new byte[StagingBytes] : staging;
        int filled = 0;
        do
        {
            int content = Math.Min(Math.Min(maxFrameBytes, data.Length), StagingBytes - filled - FrameHeader.Size);
            HeadOf(call, content, isLast && content == data.Length).Write(staging.AsSpan(filled));
            data.Span[..content].CopyTo(staging.AsSpan(filled + FrameHeader.Size));
            filled += FrameHeader.Size + content;
            data = data[content..];
            if (data.IsEmpty || filled + FrameHeader.Size >= StagingBytes)
            {
                await stream.WriteAsync(staging.AsMemory(0, filled)).ConfigureAwait(false);
                await stream.FlushAsync().ConfigureAwait(false);
                filled = 0;
            }
        } while (!data.IsEmpty);
    }

    private static FrameHeader HeadOf(int call, int bytes, bool isLast) =>
        new(bytes, FrameType.Data, isLast ? FrameFlags.EndOfCall : FrameFlags.None, call);

    /// <summary>Dequeues the queued frames. The caller holds the write semaphore and must send them before releasing it.</summary>
    private ReadOnlyMemory<byte> TakeQueued()
    {
        lock (gate)
        {
            int count = queuedBytes;
            (queued, leaving) = (leaving, queued);
            windows.Clear();
            Volatile.Write(ref queuedBytes, 0);
            return leaving.AsMemory(0, count);
        }
    }
}
