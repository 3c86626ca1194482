using GoQueue.Core;
using GoQueue.Threading;

namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// Queues response messages, each received directly into its own buffer. Flow control limits unadmitted data to one window. One writer and
/// one reader.
/// </summary>
internal sealed class MessageQueue(int maxMessageBytes) : IResponseBody
{
    private readonly Lock gate = new();
    private readonly Queue<Message> messages = new();

    // The reader continues on the receiving thread, where the data is in the CPU cache.
    private readonly AsyncSignal changed = new(runsInline: true);
    private readonly byte[] prefix = new byte[GrpcFrame.PrefixBytes];
    private Http2Call? call;
    private Message? last; // the incomplete message
    private int prefixBytes;
    private int returned; // window credit not yet sent to the server
    private int held; // bytes received but not yet credited
    private bool isFilling;
    private bool isAbandoned;
    private bool isRefused;
    private bool hasEnded;
    private Exception? failure;

    /// <summary>Starts a call that delivers its responses here. Returns null if the connection accepts no more calls.</summary>
    public Http2Call? BeginOn(Http2Connection connection, ReadOnlySpan<byte> head)
    {
        call = new Http2Call(connection, this);
        return connection.TryBegin(call, head) ? call : null;
    }

    /// <summary>The next message, or null at the end of the response. The caller owns the buffer's one reference.</summary>
    /// <param name="admit">Awaited once the size is known, before more than one window of the message is received.</param>
    /// <param name="dismiss">Invoked with the same size if the admitted message cannot be read.</param>
    /// <param name="cancellationToken">Cancels the wait for <paramref name="admit"/>; <see cref="Abandon"/> ends all other waits.</param>
    public async ValueTask<SharedBuffer?> ReadAsync(
        Func<int, CancellationToken, ValueTask> admit,
        Action<int> dismiss,
        CancellationToken cancellationToken
    )
    {
        Message? next;
        while ((next = Next()) is null)
        {
            if (IsOver())
            {
                return null;
            }

            await changed.WaitAsync().ConfigureAwait(false);
        }

        await admit(next.Length, cancellationToken).ConfigureAwait(false);
        try
        {
            Admit(next);
            SharedBuffer? message;
            while ((message = TryTake(next)) is null)
            {
                await changed.WaitAsync().ConfigureAwait(false);
            }

            return message;
        }
        catch (Exception)
        {
            dismiss(next.Length);
            throw;
        }
    }

    /// <summary>Stops reading and releases the queued messages.</summary>
    public void Abandon(Exception because)
    {
        lock (gate)
        {
            isAbandoned = true;
            failure ??= because;
            Release();
        }

        changed.Set();
    }

    Memory<byte> IResponseBody.GetMemory()
    {
        lock (gate)
        {
            if (isAbandoned || isRefused)
            {
                return default;
            }

            if (last is null)
            {
                return prefix.AsMemory(prefixBytes);
            }

            isFilling = true;
            return last.GetRoom();
        }
    }

    void IResponseBody.Advance(int count)
    {
        bool isNews = false;
        lock (gate)
        {
            isFilling = false;
            if (isAbandoned)
            {
                Release();
                return;
            }

            held += count;
            if (held > Http2Connection.CallWindowBytes)
            {
                throw new Http2Violation(
                    Http2Error.FlowControl,
                    $"a call received {held} bytes; its flow control window is {Http2Connection.CallWindowBytes}"
                );
            }

            if (last is null)
            {
                prefixBytes += count;
                isNews = prefixBytes == prefix.Length && (!Begin() || messages.Count == 1);
            }
            else
            {
                last.Filled += count;
                if (last.IsAdmitted)
                {
                    Return(count);
                }

                if (last.IsWhole)
                {
                    isNews = messages.Peek() == last;
                    last = null;
                }
            }
        }

        SendWindowUpdate();
        if (isNews)
        {
            changed.Set();
        }
    }

    void IResponseBody.End(Exception? because)
    {
        lock (gate)
        {
            isFilling = false;
            hasEnded = true;
            failure ??= because;
            if (isAbandoned)
            {
                Release();
            }
        }

        changed.Set();
    }

    private Message? Next()
    {
        lock (gate)
        {
            return messages.TryPeek(out Message? next) ? next : null;
        }
    }

    /// <summary>Returns true if the queue is empty and the response ended cleanly. Throws if it failed.</summary>
    private bool IsOver()
    {
        lock (gate)
        {
            return failure is not null ? throw Broken()
                : !hasEnded || messages.Count > 0 ? false
                : prefixBytes == 0 ? true
                : throw MessageStream.Cut(null);
        }
    }

    private void Admit(Message message)
    {
        lock (gate)
        {
            message.IsAdmitted = true;
            Return(GrpcFrame.PrefixBytes + message.Filled);
        }

        SendWindowUpdate();
    }

    /// <summary>Takes the first message if it is whole.</summary>
    private SharedBuffer? TryTake(Message first)
    {
        lock (gate)
        {
            if (first.IsWhole && !isAbandoned)
            {
                messages.Dequeue();
                return first.Buffer;
            }

            return failure is not null ? throw Broken()
                : hasEnded ? throw MessageStream.Cut(null)
                : null;
        }
    }

    /// <summary>Starts a message once its length prefix is complete.</summary>
    private bool Begin()
    {
        prefixBytes = 0;
        int length;
        try
        {
            length = GrpcFrame.CheckPrefix(prefix, maxMessageBytes);
        }
        catch (GoQueueException refused)
        {
            failure ??= refused; // fails only this call; earlier messages remain readable
            isRefused = true;
            return false;
        }

        Message begun = new(length);
        messages.Enqueue(begun);
        last = begun.IsWhole ? null : begun;
        return true;
    }

    private void Return(int bytes)
    {
        held -= bytes;
        returned += bytes;
    }

    /// <summary>Sends a window update once a quarter of the window has been freed.</summary>
    private void SendWindowUpdate()
    {
        int bytes;
        lock (gate)
        {
            if (returned < Http2Connection.CallWindowBytes / 4 || hasEnded || isAbandoned)
            {
                return;
            }

            bytes = returned;
            returned = 0;
        }

        call!.GiveWindow(bytes);
    }

    /// <summary>Releases the buffers unless a receive is in progress. The caller holds <c>gate</c>.</summary>
    private void Release()
    {
        if (isFilling)
        {
            return;
        }

        while (messages.TryDequeue(out Message? left))
        {
            left.Buffer.Release();
        }

        last = null;
    }

    private Exception Broken() => failure is GoQueueException ours ? ours.Copy() : new IOException(failure!.Message, failure);

    private sealed class Message(int length)
    {
        /// <summary>A message that is larger than the window gets all of its buffer when it is admitted.</summary>
        public SharedBuffer Buffer { get; private set; } = SharedBuffer.Rent(Math.Min(length, Http2Connection.CallWindowBytes));

        public int Length => length;

        public int Filled { get; set; }

        public bool IsAdmitted { get; set; }

        public bool IsWhole => Filled == length;

        public Memory<byte> GetRoom()
        {
            if (IsAdmitted && Buffer.Length < length)
            {
                SharedBuffer whole = SharedBuffer.Rent(length);
                Buffer.Span[..Filled].CopyTo(whole.Span);
                Buffer.Release();
                Buffer = whole;
            }

            return Buffer.Memory[Filled..];
        }
    }
}
