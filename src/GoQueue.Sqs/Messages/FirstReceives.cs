using GoQueue.Core;

namespace GoQueue.Sqs.Messages;

/// <summary>
/// Remembers when this node first delivered a message, in a table of fixed size whose entries replace each other. Thread-safe.
/// </summary>
internal sealed class FirstReceives
{
    private const int Slots = 1 << 16;

    /// <summary>An entry has the time in its lower bits, and a part of the message's hash in the others.</summary>
    private const long TimeMask = (1L << 44) - 1;

    private readonly Lazy<long[]> entries = new(static () => new long[Slots]);

    /// <summary>Records a first receive. For a later one that is not in the table, returns the earliest possible time.</summary>
    public long TimeOf(ReceivedMessage message, UnixMillis now)
    {
        long hash = (long)Murmur3.Hash128(System.Text.Encoding.UTF8.GetBytes(message.Id)).Low;
        ref long entry = ref entries.Value[hash & (Slots - 1)];
        long known = Volatile.Read(ref entry);
        if ((known & ~TimeMask) == (hash & ~TimeMask) && known != 0)
        {
            return known & TimeMask;
        }

        if (message.ReceiveCount > 1)
        {
            return message.SourceQueue is null ? message.VisibleAt.Value : message.SentAt;
        }

        Volatile.Write(ref entry, (hash & ~TimeMask) | (now.Value & TimeMask));
        return now.Value;
    }
}
