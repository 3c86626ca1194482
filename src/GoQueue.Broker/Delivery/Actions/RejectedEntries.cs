using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Actions;

/// <summary>
/// The rejected messages that a poll can still find, in a queue or in the log. The poll discards such an entry. The caller provides locking.
/// </summary>
internal sealed class RejectedEntries
{
    private readonly SortedSet<Offset> messages = [];
    private readonly HashSet<Offset> ended = [];

    public void Add(Offset first, Offset end)
    {
        for (Offset message = first; message < end; message = message.Next)
        {
            messages.Add(message);
        }
    }

    /// <param name="isPending">Whether the message still waits for its dead letter.</param>
    public bool Contains(Offset message, out bool isPending)
    {
        isPending = !ended.Contains(message);
        return messages.Contains(message);
    }

    /// <param name="end">Exclusive, and greater than <paramref name="first"/>.</param>
    public bool Overlaps(Offset first, Offset end) => messages.Count > 0 && Within(first, end).Count > 0;

    /// <summary>Records that some messages are dead-lettered.</summary>
    public void End(Offset first, Offset end) => ended.UnionWith(messages.Count > 0 ? Within(first, end) : []);

    public void Remove(Offset message)
    {
        messages.Remove(message);
        ended.Remove(message);
    }

    /// <summary>Removes the messages that polls find to be settled anyway.</summary>
    public void RemoveSettled(GroupCursor cursor) => Array.ForEach([.. ended.Where(cursor.IsSettled)], Remove);

    private SortedSet<Offset> Within(Offset first, Offset end) => messages.GetViewBetween(first, new Offset(end.Value - 1));
}
