using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>W1 and W3 for the SNS topic: its second queue has each message once, and a message group has one order.</summary>
internal static class FanOutRules
{
    public static void Check(Ledger ledger)
    {
        ILookup<int, int> mirror = ledger.Mirror.ToLookup(static serial => serial);
        foreach (Message message in ledger.Messages.Where(static one => one.IsNotification))
        {
            int copies = mirror[message.Serial].Count();
            SimulationFailure.Unless(
                copies == 1 || (copies == 0 && !message.Publish.IsConfirmed),
                "W1",
                $"a second subscription has {copies} copies of {message}"
            );
        }

        IEnumerable<Message> stored = ledger.Mirror.Select(serial => ledger.Messages.First(one => one.Serial == serial));
        foreach (Message[] group in stored.GroupBy(static one => one.Key, static (_, same) => same.ToArray()))
        {
            foreach ((int index, Message first) in group.Index())
            {
                Array.ForEach(group[(index + 1)..], second => CheckOrder(first, second));
            }
        }
    }

    /// <summary>The second queue has the messages in this order.</summary>
    private static void CheckOrder(Message first, Message second)
    {
        bool isReversed =
            (first.Position?.Partition == second.Position?.Partition && first.Position?.Offset > second.Position?.Offset)
            || (
                first is { Publish.IsConfirmed: true, Sequence: { } one }
                && second is { Publish.IsConfirmed: true, Sequence: { } other }
                && (one.Number >= other.Number || other.Call.Precedes(one.Call))
            );
        SimulationFailure.Unless(!isReversed, "W3", $"the subscriptions of a FIFO topic have different orders\n  {first}\n  {second}");
    }
}
