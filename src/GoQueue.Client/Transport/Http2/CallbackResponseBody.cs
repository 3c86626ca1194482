namespace GoQueue.Client.Transport.Http2;

/// <summary>Passes small response messages to a callback in place, as they arrive.</summary>
/// <param name="maxMessageBytes">The size limit of a message; a larger one fails the call.</param>
/// <param name="take">Processes a message. Runs on the receive loop and must return quickly.</param>
/// <param name="idle">Invoked once after each burst of messages.</param>
internal sealed class CallbackResponseBody(int maxMessageBytes, Action<ReadOnlyMemory<byte>> take, Action idle) : IResponseBody
{
    private const int BufferBytes = 4 << 10;

    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Http2Call? call;
    private byte[] buffer = new byte[BufferBytes];
    private int filled;
    private int returned;

    /// <summary>Completes when the server has ended the response, or fails.</summary>
    public Task Ended => ended.Task;

    /// <summary>Starts a call that delivers its responses here. Returns null if the connection accepts no more calls.</summary>
    public Http2Call? BeginOn(Http2Connection connection, ReadOnlySpan<byte> head)
    {
        call = new Http2Call(connection, this);
        return connection.TryBegin(call, head) ? call : null;
    }

    Memory<byte> IResponseBody.GetMemory() => buffer.AsMemory(filled);

    void IResponseBody.Advance(int count)
    {
        filled += count;
        returned += count;
        int start = 0;
        while (TryFind(start, out int length))
        {
            take(buffer.AsMemory(start + GrpcFrame.PrefixBytes, length));
            start += GrpcFrame.PrefixBytes + length;
        }

        if (start > 0)
        {
            buffer.AsSpan(start, filled - start).CopyTo(buffer);
            filled -= start;
            idle();
        }

        if (returned >= Http2Connection.CallWindowBytes / 4)
        {
            call!.GiveWindow(returned);
            returned = 0;
        }
    }

    void IResponseBody.End(Exception? failure)
    {
        if (failure is null && filled == 0)
        {
            ended.TrySetResult();
        }
        else if (ended.TrySetException(failure ?? MessageStream.Cut(null)))
        {
            _ = ended.Task.Exception; // marks the exception as observed
        }
    }

    /// <summary>Returns whether a complete message is buffered at this position, and grows the buffer if needed.</summary>
    private bool TryFind(int start, out int length)
    {
        length = 0;
        if (filled - start < GrpcFrame.PrefixBytes)
        {
            return false;
        }

        length = GrpcFrame.CheckPrefix(buffer.AsSpan(start), maxMessageBytes);
        int whole = GrpcFrame.PrefixBytes + length;
        if (whole > buffer.Length)
        {
            Array.Resize(ref buffer, whole);
        }

        return filled - start >= whole;
    }
}
