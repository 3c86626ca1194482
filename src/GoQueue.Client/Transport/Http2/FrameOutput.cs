using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// What goes out on one connection. Small frames are noted by anybody and never waited for; data is sent by whoever has it, many frames in one call of the
/// system and straight from its place. Any thread; frames leave whole, small ones first and in their order.
/// </summary>
/// <param name="stream">Writes go here when there is no socket to take them in pieces.</param>
/// <param name="socket">The connection itself when it is not encrypted; else null.</param>
internal sealed class FrameOutput(Stream stream, Socket? socket)
{
    /// <summary>Small frames that may wait. They answer the server's own, so only a server that asks on and on and reads nothing gets there.</summary>
    private const int MaxNotedBytes = 256 << 10;

    /// <summary>An encrypted connection takes frames in pieces of this size, in one array.</summary>
    private const int StagingBytes = 128 << 10;

    private readonly SemaphoreSlim turn = new(1, 1);
    private readonly Lock gate = new();
    private readonly List<ArraySegment<byte>> pieces = []; // of the turn, like the arrays below
    private readonly Dictionary<int, int> windows = []; // by call: where in what is noted the number of its window update stands
    private byte[] noted = new byte[256];
    private byte[] leaving = new byte[256];
    private byte[] heads = [];
    private byte[] staging = [];
    private int notedBytes;
    private volatile Exception? broken; // a frame may have left in part, so nothing can follow

    private bool HasNoted => Volatile.Read(ref notedBytes) > 0;

    /// <summary>Puts whole frames behind those noted before; <see cref="Flush"/> sends them.</summary>
    public void Note(ReadOnlySpan<byte> frames)
    {
        lock (gate)
        {
            int needed = notedBytes + frames.Length;
            if (needed > MaxNotedBytes)
            {
                throw new Http2Violation(Http2Error.EnhanceYourCalm, $"{notedBytes} bytes of replies are unread, and the server requests more");
            }

            if (needed > noted.Length)
            {
                Array.Resize(ref noted, Math.Max(needed, noted.Length * 2));
            }

            frames.CopyTo(noted.AsSpan(notedBytes));
            Volatile.Write(ref notedBytes, needed);
        }
    }

    /// <summary>Notes that the server may send so many bytes more. Adds to an update that still waits, so their number does not grow with the frames that come.</summary>
    /// <param name="call">Its number; 0 for the connection.</param>
    /// <param name="bytes">What came and is given back.</param>
    public void NoteWindow(int call, int bytes)
    {
        lock (gate)
        {
            if (!windows.TryGetValue(call, out int at))
            {
                Span<byte> frame = stackalloc byte[FrameHeader.Size + sizeof(int)];
                new FrameHeader(sizeof(int), FrameType.WindowUpdate, FrameFlags.None, call).Write(frame);
                Note(frame);
                windows[call] = at = notedBytes - sizeof(int);
            }

            BinaryPrimitives.WriteInt32BigEndian(noted.AsSpan(at), BinaryPrimitives.ReadInt32BigEndian(noted.AsSpan(at)) + bytes);
        }
    }

    /// <summary>Sends what is noted, or leaves it to whoever is sending.</summary>
    public void Flush()
    {
        if (HasNoted && turn.Wait(0))
        {
            _ = SendNotedAsync();
        }
    }

    /// <summary>Sends data of one call in frames, behind what is noted.</summary>
    /// <param name="call">Its number.</param>
    /// <param name="data">In an array; stays untouched until this is over.</param>
    /// <param name="maxFrameBytes">What the server takes.</param>
    /// <param name="isLast">The request ends with it.</param>
    public async ValueTask SendAsync(int call, ReadOnlyMemory<byte> data, int maxFrameBytes, bool isLast)
    {
        await turn.WaitAsync().ConfigureAwait(false);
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
            turn.Release();
        }

        Flush(); // what was noted meanwhile and left to this
    }

    /// <summary>Never throws: whoever receives on a broken connection hears of it.</summary>
    private async Task SendNotedAsync()
    {
        bool goesOn = true;
        while (goesOn)
        {
            try
            {
                await stream.WriteAsync(TakeNoted()).ConfigureAwait(false);
                await stream.FlushAsync().ConfigureAwait(false);
            }
            catch (Exception problem)
            {
                broken ??= problem;
            }

            turn.Release();
            goesOn = broken is null && HasNoted && turn.Wait(0); // after the turn is given back: whoever noted something before that saw it taken
        }
    }

    private async ValueTask SendPiecesAsync(Socket to, int call, ArraySegment<byte> data, int maxFrameBytes, bool isLast)
    {
        pieces.Clear();
        ReadOnlyMemory<byte> first = TakeNoted();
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
        if (HasNoted)
        {
            await stream.WriteAsync(TakeNoted()).ConfigureAwait(false);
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
        }
        while (!data.IsEmpty);
    }

    private static FrameHeader HeadOf(int call, int bytes, bool isLast) => new(bytes, FrameType.Data, isLast ? FrameFlags.EndOfCall : FrameFlags.None, call);

    /// <summary>In its turn: what is noted, for whoever sends it before the turn ends.</summary>
    private ReadOnlyMemory<byte> TakeNoted()
    {
        lock (gate)
        {
            int count = notedBytes;
            (noted, leaving) = (leaving, noted);
            windows.Clear();
            Volatile.Write(ref notedBytes, 0);
            return leaving.AsMemory(0, count);
        }
    }
}
