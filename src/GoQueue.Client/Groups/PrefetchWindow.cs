using GoQueue.Threading;

namespace GoQueue.Client.Groups;

/// <summary>
/// An adaptive prefetch limit. It doubles when the queue runs empty although the broker had more, and halves when a message waits in the
/// queue for over a second. A fast consumer thus stays busy, and a slow one leaves work for the rest of its group.
/// </summary>
internal sealed class PrefetchWindow(int mostMessages, int mostBytes, ClientClock clock)
{
    private static readonly long LongestWait = TimeSpan.FromSeconds(1).Ticks;

    /// <summary>The maximum response size in bytes.</summary>
    private const int MaxResponseBytes = 4 << 20;

    private readonly Lock gate = new();
    private readonly AsyncSignal capacityFreed = new();
    private int size = 1;
    private int waiting;
    private int had = int.MaxValue; // queue length after the last response
    private long bytes;
    private long shrunkAt = -1;
    private bool hadMore;
    private bool isStopped;

    /// <summary>
    /// Whether half of the prefetched messages have been consumed. They may be fewer than the window if the broker's in-flight limit
    /// applies. Polling sooner would repeatedly fetch only the few messages that the last acknowledgement allows.
    /// </summary>
    private bool HasCapacity => isStopped || (waiting * 2 <= Math.Min(size, had) && bytes * 2 <= mostBytes);

    /// <summary>Waits for free capacity and returns how much to request. One caller at a time.</summary>
    public async ValueTask<(int Messages, int Bytes)> WaitAsync()
    {
        while (true)
        {
            lock (gate)
            {
                if (HasCapacity)
                {
                    return (Math.Max(1, size - waiting), (int)Math.Clamp(mostBytes - bytes, 1, MaxResponseBytes));
                }
            }

            await capacityFreed.WaitAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Ends the wait regardless of capacity.</summary>
    public void Stop()
    {
        lock (gate)
        {
            isStopped = true;
        }

        capacityFreed.Set();
    }

    /// <summary>Counts a message. Call this before making it available to readers.</summary>
    public void Received(GroupMessage message)
    {
        lock (gate)
        {
            waiting++;
            bytes += message.Bytes;
        }
    }

    /// <summary>Records a response before its messages are counted. A full response means that the broker may have more.</summary>
    public void Received(int messages, int asked)
    {
        lock (gate)
        {
            hadMore = messages >= asked;
            had = waiting + messages;
        }
    }

    /// <summary>The reader found nothing.</summary>
    public void RanDry()
    {
        lock (gate)
        {
            if (hadMore)
            {
                hadMore = false;
                size = Math.Min(size * 2, mostMessages);
            }
        }
    }

    /// <summary>The reader took a message; its bytes count until it is begun.</summary>
    public void Took(GroupMessage message)
    {
        long receivedAt = message.Lease.ReceivedAt;
        bool hasRoom;
        lock (gate)
        {
            waiting--;
            long now = clock.Ticks;
            if (now - receivedAt > LongestWait && receivedAt >= shrunkAt)
            {
                size = Math.Max(1, size / 2);
                shrunkAt = now; // messages received earlier must not shrink the window again
            }

            hasRoom = HasCapacity;
        }

        SignalIf(hasRoom);
    }

    /// <summary>The user has the message.</summary>
    public void Began(GroupMessage message)
    {
        bool hasRoom;
        lock (gate)
        {
            bytes -= message.Bytes;
            hasRoom = HasCapacity;
        }

        SignalIf(hasRoom);
    }

    private void SignalIf(bool hasRoom)
    {
        if (hasRoom)
        {
            capacityFreed.Set();
        }
    }
}
