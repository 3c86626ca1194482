using GoQueue.History.Events;

namespace GoQueue.Chaos.Runs;

/// <summary>Checks that all queues of a FIFO topic have stored the same messages in the same order.</summary>
internal static class CommonOrder
{
    /// <summary>Describes the first difference, or returns null.</summary>
    public static string? FindViolation(IReadOnlyList<(string Replica, List<MessageId?> Messages)> orders)
    {
        foreach ((string replica, List<MessageId?> messages) in orders.Skip(1))
        {
            (string first, List<MessageId?> expected) = orders[0];
            int at = messages.Zip(expected).TakeWhile(static pair => pair.First == pair.Second).Count();
            if (at < Math.Max(messages.Count, expected.Count))
            {
                return $"the queues of a FIFO topic differ at position {at}: {first} has {NameAt(expected, at)}, but {replica} has {NameAt(messages, at)}";
            }
        }

        return null;
    }

    private static string NameAt(List<MessageId?> messages, int position) =>
        position < messages.Count ? $"{messages[position]}" : "no message";
}
