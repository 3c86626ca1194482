using GoQueue.Threading;

namespace GoQueue.Client.Groups;

/// <summary>
/// An adaptive prefetch limit. It doubles when the readers empty the queue quickly although the broker had more, and halves when a message
/// waits in the queue for over a second. After <see cref="ShouldRelease"/> it can be zero; the consumer then polls only for idle readers.
/// </summary>
internal sealed class PrefetchWindow(int mostMessages, int mostBytes, ClientClock clock)
{
    private static readonly long LongestWait = TimeSpan.FromSeconds(1).Ticks;

    /// <summary>Readers that need longer than this for a response are limited by their work, so more prefetching would not help.</summary>
    private static readonly long QuickRead = TimeSpan.FromMilliseconds(100).Ticks;

    /// <summary>A queue that needs more than this number of checks to drain is released.</summary>
    private const int MaxChecksToDrain = 5;

    /// <summary>The maximum response size in bytes.</summary>
    private const int MaxResponseBytes = 4 << 20;

    private readonly Lock gate = new();
    private readonly AsyncSignal capacityFreed = new();
    private int size = 1;
    private int waiting;
    private int had = int.MaxValue; // queue length after the last response
    private long bytes;
    private long shrunkAt = -1;
    private long respondedAt;
    private int idleReaders;
    private int takenSinceCheck;
    private bool hadMore;
    private bool isStopped;

    /// <summary>
    /// Whether half of the prefetched messages have been consumed. They may be fewer than the window if the broker's in-flight limit
    /// applies. Polling sooner would repeatedly fetch only the few messages that the last acknowledgement allows.
    /// </summary>
    private bool HasCapacity =>
        isStopped || (bytes * 2 <= mostBytes && (waiting < idleReaders || (size > 0 && waiting * 2 <= Math.Min(size, had))));

    /// <summary>Waits for free capacity and returns how much to request. One caller at a time.</summary>
    public async ValueTask<(int Messages, int Bytes)> WaitAsync()
    {
        while (true)
        {
            lock (gate)
            {
                if (HasCapacity)
                {
                    return (
                        Math.Clamp(Math.Max(size, idleReaders) - waiting, 1, mostMessages),
                        (int)Math.Clamp(mostBytes - bytes, 1, MaxResponseBytes)
                    );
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
            respondedAt = clock.Ticks;
        }
    }

    /// <summary>The reader found nothing.</summary>
    public void RanDry()
    {
        lock (gate)
        {
            if (hadMore && clock.Ticks - respondedAt <= QuickRead)
            {
                size = Math.Clamp(size * 2, 1, mostMessages);
            }

            hadMore = false;
        }
    }

    /// <summary>Counts a reader that begins (1) or ends (-1) its wait for a message.</summary>
    public void AddIdleReaders(int count)
    {
        bool hasRoom;
        lock (gate)
        {
            idleReaders += count;
            hasRoom = HasCapacity;
        }

        SignalIf(hasRoom);
    }

    /// <summary>
    /// Returns whether the readers are too slow for the queued messages, and if so shrinks the window to what they took since the last
    /// call. Call it at a fixed interval while messages are queued.
    /// </summary>
    /// <param name="isFirst">Whether this call only starts the measurement.</param>
    public bool ShouldRelease(bool isFirst)
    {
        lock (gate)
        {
            bool isTooSlow = !isFirst && waiting - idleReaders > takenSinceCheck * MaxChecksToDrain;
            if (isTooSlow)
            {
                (size, hadMore) = (Math.Min(size, takenSinceCheck), false);
            }

            takenSinceCheck = 0;
            return isTooSlow;
        }
    }

    /// <summary>The reader took a message; its bytes count until it is begun.</summary>
    public void Took(GroupMessage message) => Took(message, wasIdle: false);

    /// <param name="wasIdle">Whether this ends the wait of an idle reader.</param>
    public void Took(GroupMessage message, bool wasIdle)
    {
        long receivedAt = message.Lease.ReceivedAt;
        bool hasRoom;
        lock (gate)
        {
            waiting--;
            takenSinceCheck++;
            idleReaders -= wasIdle ? 1 : 0;
            long now = clock.Ticks;
            if (now - receivedAt > LongestWait && receivedAt >= shrunkAt)
            {
                size = size > 1 ? size / 2 : size;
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

    /// <summary>Reverts <see cref="Began"/>.</summary>
    public void Suspended(GroupMessage message)
    {
        lock (gate)
        {
            bytes += message.Bytes;
        }
    }

    private void SignalIf(bool hasRoom)
    {
        if (hasRoom)
        {
            capacityFreed.Set();
        }
    }
}
