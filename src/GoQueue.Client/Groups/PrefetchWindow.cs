using GoQueue.Threading;

namespace GoQueue.Client.Groups;

/// <summary>
/// How many messages are taken ahead. It doubles when the reader found nothing though there was more, and halves when a message had to wait for the reader for longer than a
/// second: a quick consumer is never idle, and a slow one leaves work to the others of its group.
/// </summary>
internal sealed class PrefetchWindow(int mostMessages, int mostBytes, ClientClock clock)
{
    private static readonly long LongestWait = TimeSpan.FromSeconds(1).Ticks;

    /// <summary>Bytes of one answer.</summary>
    private const int MostAtOnce = 4 << 20;

    private readonly Lock gate = new();
    private readonly AsyncSignal room = new();
    private int size = 1;
    private int waiting;
    private int had = int.MaxValue; // after the last answer
    private long bytes;
    private long shrunkAt = -1;
    private bool hadMore;
    private bool isStopped;

    /// <summary>
    /// Half of what there was is done. That is less than half of the window where the broker gives no more, because of what it has leased to this consumer already: who asks at once
    /// gets the few messages that the last acknowledgement made room for, again and again.
    /// </summary>
    private bool HasRoom => isStopped || (waiting * 2 <= Math.Min(size, had) && bytes * 2 <= mostBytes);

    /// <summary>Waits until there is room, and answers how much to ask for. One caller at a time.</summary>
    public async ValueTask<(int Messages, int Bytes)> WaitAsync()
    {
        while (true)
        {
            lock (gate)
            {
                if (HasRoom)
                {
                    return (Math.Max(1, size - waiting), (int)Math.Clamp(mostBytes - bytes, 1, MostAtOnce));
                }
            }

            await room.WaitAsync().ConfigureAwait(false);
        }
    }

    /// <summary>The wait is over, room or not.</summary>
    public void Stop()
    {
        lock (gate)
        {
            isStopped = true;
        }

        room.Set();
    }

    /// <summary>Before a message can be taken by the reader.</summary>
    public void Received(GroupMessage message)
    {
        lock (gate)
        {
            waiting++;
            bytes += message.Bytes;
        }
    }

    /// <summary>An answer was received, and its messages follow; with as many as asked for, there may be more.</summary>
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
                shrunkAt = now; // what came before waits for as long without being news
            }

            hasRoom = HasRoom;
        }

        Tell(hasRoom);
    }

    /// <summary>The user has the message.</summary>
    public void Began(GroupMessage message)
    {
        bool hasRoom;
        lock (gate)
        {
            bytes -= message.Bytes;
            hasRoom = HasRoom;
        }

        Tell(hasRoom);
    }

    private void Tell(bool hasRoom)
    {
        if (hasRoom)
        {
            room.Set();
        }
    }
}
