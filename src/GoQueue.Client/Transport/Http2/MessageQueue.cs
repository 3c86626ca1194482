using GoQueue.Core;
using GoQueue.Threading;

namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// The messages of a response, each received straight into its own buffer, until somebody takes them. What was not admitted yet is held back at the server:
/// at most one window of it is here. One thread fills it, one reader takes.
/// </summary>
internal sealed class MessageQueue(int maxMessageBytes) : IResponseBody
{
    private readonly Lock gate = new();
    private readonly Queue<Message> messages = new();
    private readonly AsyncSignal changed = new(runsInline: true); // the reader goes on where the bytes came: they are in that processor's cache
    private readonly byte[] prefix = new byte[GrpcFrame.PrefixBytes];
    private Http2Call? call;
    private Message? last; // the one that is not whole
    private int prefixBytes;
    private int returned; // to the server's window, but not told yet
    private int held; // received and not returned
    private bool isFilling;
    private bool isAbandoned;
    private bool isRefused;
    private bool hasEnded;
    private Exception? failure;

    /// <summary>Begins a call whose answers come here. Null when the connection takes no more.</summary>
    public Http2Call? BeginOn(Http2Connection connection, ReadOnlySpan<byte> head)
    {
        call = new Http2Call(connection, this);
        return connection.TryBegin(call, head) ? call : null;
    }

    /// <summary>The next message, or null at the end of the response. The caller owns the buffer's one reference.</summary>
    /// <param name="admit">Waited for once the size is known, before more than a window of it is taken.</param>
    /// <param name="dismiss">Told the same size when the message then cannot be read.</param>
    /// <param name="cancellationToken">Of the waiting for <paramref name="admit"/>; <see cref="Abandon"/> ends any other.</param>
    public async ValueTask<SharedBuffer?> ReadAsync(Func<int, CancellationToken, ValueTask> admit, Action<int> dismiss, CancellationToken cancellationToken)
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

    /// <summary>Nobody reads any more.</summary>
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

    Memory<byte> IResponseBody.GetRoom()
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
                throw new Http2Violation(Http2Error.FlowControl, $"a call received {held} bytes; its flow control window is {Http2Connection.CallWindowBytes}");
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

        Tell();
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

    /// <summary>With no message left: true at the orderly end.</summary>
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

        Tell();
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

            return failure is not null ? throw Broken() : hasEnded ? throw MessageStream.Cut(null) : null;
        }
    }

    /// <summary>The prefix is there.</summary>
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
            failure ??= refused; // of this call alone; the messages before it are still taken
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

    /// <summary>Lets the server send what there is room for again, a quarter of the window at a time.</summary>
    private void Tell()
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

    /// <summary>Under the lock, and only what is not being filled.</summary>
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
