namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// An incremental HTTP/2 frame parser that performs no I/O. It supplies the next receive buffer: large DATA frames go directly to their
/// destination, and everything else through a small buffer. Not thread-safe.
/// </summary>
internal sealed class FrameReader(IFrameHandler handler)
{
    /// <summary>Largest frame that the server may send.</summary>
    public const int MaxFrameBytes = 256 << 10;

    /// <summary>Largest frame other than data.</summary>
    public const int MaxControlBytes = 64 << 10;

    private const int BufferBytes = 16 << 10;

    /// <summary>The minimum size for receiving directly into the destination buffer.</summary>
    private const int DirectBytes = 2 << 10;

    /// <summary>
    /// The read size after a large DATA frame. Another usually follows, and reading little more than its header avoids copying its payload.
    /// </summary>
    private const int HeadBytes = 64;

    private byte[] buffer = new byte[BufferBytes];
    private int start;
    private int end;

    // The frame being read:
    private FrameHeader frame;
    private bool isInFrame;
    private bool needsPadLength;
    private IResponseBody? body;
    private int dataLeft;
    private int padding;
    private int padLeft;
    private bool isDirect;
    private bool isBulk;

    /// <summary>Where to put the next bytes; never empty.</summary>
    public Memory<byte> GetMemory()
    {
        if (dataLeft >= DirectBytes && !needsPadLength && body is not null)
        {
            Memory<byte> room = body.GetMemory();
            if (room.Length >= DirectBytes)
            {
                isDirect = true;
                return room[..Math.Min(room.Length, dataLeft)];
            }
        }

        EnsureBufferSpace();
        return isBulk && !isInFrame ? buffer.AsMemory(end, Math.Min(HeadBytes, buffer.Length - end)) : buffer.AsMemory(end);
    }

    /// <summary>Parses newly received bytes.</summary>
    /// <exception cref="Http2Violation">The bytes are not valid HTTP/2.</exception>
    public void Advance(int count)
    {
        if (isDirect)
        {
            isDirect = false;
            dataLeft -= count;
            body!.Advance(count);
        }
        else
        {
            end += count;
        }

        while (isInFrame ? TryFinishFrame() : TryBeginFrame())
        {
            // Parse until more input is needed.
        }
    }

    /// <summary>Ends the input. No receive may be in progress.</summary>
    public void End(Exception because)
    {
        body?.End(because);
        body = null;
    }

    private bool TryBeginFrame()
    {
        if (end - start < FrameHeader.Size)
        {
            return false;
        }

        frame = FrameHeader.Read(buffer.AsSpan(start));
        int most = frame.Type == FrameType.Data ? MaxFrameBytes : MaxControlBytes;
        if (frame.Length > most)
        {
            throw new Http2Violation(Http2Error.FrameSize, $"a frame of type {frame.Type} has {frame.Length} bytes; the limit is {most}");
        }

        start += FrameHeader.Size;
        isInFrame = true;
        if (frame.Type == FrameType.Data)
        {
            body = handler.BeginData(frame);
            needsPadLength = frame.Has(FrameFlags.Padded);
            dataLeft = frame.Length;
            padLeft = 0;
            padding = 0;
            isBulk = frame.Length >= DirectBytes;
        }

        return true;
    }

    /// <summary>False when more bytes are needed.</summary>
    private bool TryFinishFrame()
    {
        if (frame.Type == FrameType.Data)
        {
            return TryFinishData();
        }

        if (end - start < frame.Length)
        {
            return false;
        }

        isInFrame = false;
        isBulk = false;
        ReadOnlySpan<byte> payload = buffer.AsSpan(start, frame.Length);
        start += frame.Length;
        handler.Take(frame, payload);
        return true;
    }

    private bool TryFinishData()
    {
        if (needsPadLength && !TryReadPadLength())
        {
            return false;
        }

        while (dataLeft > 0 && end > start)
        {
            int count = Math.Min(dataLeft, end - start);
            Memory<byte> room = body is null ? default : body.GetMemory();
            if (!room.IsEmpty)
            {
                count = Math.Min(count, room.Length);
                buffer.AsSpan(start, count).CopyTo(room.Span);
                body!.Advance(count);
            }

            start += count;
            dataLeft -= count;
        }

        if (dataLeft > 0)
        {
            return false;
        }

        int skipped = Math.Min(padLeft, end - start);
        start += skipped;
        padLeft -= skipped;
        if (padLeft > 0)
        {
            return false;
        }

        isInFrame = false;
        body = null;
        handler.EndData(frame, padding);
        return true;
    }

    private bool TryReadPadLength()
    {
        if (frame.Length == 0)
        {
            throw new Http2Violation(Http2Error.FrameSize, "a padded frame has no padding length");
        }

        if (end == start)
        {
            return false;
        }

        padLeft = buffer[start++];
        padding = 1 + padLeft;
        dataLeft = frame.Length - 1 - padLeft;
        needsPadLength = false;
        return dataLeft >= 0
            ? true
            : throw new Http2Violation(Http2Error.Protocol, $"a frame of {frame.Length} bytes has {padLeft} bytes of padding");
    }

    /// <summary>Ensures buffer space for at least one more byte and for the current control frame or frame header.</summary>
    private void EnsureBufferSpace()
    {
        if (start == end)
        {
            start = end = 0;
        }

        int whole = isInFrame && frame.Type != FrameType.Data ? frame.Length : FrameHeader.Size;
        if (buffer.Length - start >= whole && end < buffer.Length)
        {
            return;
        }

        byte[] target = whole > buffer.Length ? new byte[whole] : buffer;
        buffer.AsSpan(start, end - start).CopyTo(target);
        end -= start;
        start = 0;
        buffer = target;
    }
}
