using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>The ordering state of one key: its active messages and the later ones that they block.</summary>
internal sealed class KeyOrderState
{
    private PriorityQueue<(MessageRun Message, TimeSpan Until), Offset>? blocked; // null for most keys

    /// <summary>The one delivery that has messages of the key; null while the next one waits for a consumer.</summary>
    public long? Delivery { get; set; }

    /// <summary>Counts messages that are leased, being settled, or next in line for a consumer.</summary>
    public int ActiveCount { get; set; }

    public bool HasBlocked => blocked?.Count > 0;

    public IEnumerable<MessageRun> Blocked => blocked?.UnorderedItems.Select(static one => one.Element.Message) ?? [];

    public void Hold(in MessageRun message, TimeSpan until) => (blocked ??= new()).Enqueue((message, until), message.First);

    /// <summary>Peeks at the blocked message with the lowest offset.</summary>
    public bool TryPeek(out MessageRun message, out TimeSpan until)
    {
        (message, until) = HasBlocked ? blocked!.Peek() : default;
        return HasBlocked;
    }

    public void Next() => blocked!.Dequeue();

    public void EndBackoffs(ObsoleteOffsets messages)
    {
        if (!HasBlocked || !blocked!.UnorderedItems.Any(one => messages.Contains(one.Priority, out _)))
        {
            return;
        }

        ((MessageRun Message, TimeSpan Until) Element, Offset Priority)[] all = [.. blocked.UnorderedItems];
        blocked.Clear();
        foreach (((MessageRun message, TimeSpan until), Offset offset) in all)
        {
            Hold(message, messages.Contains(offset, out _) ? TimeSpan.Zero : until);
        }
    }
}
