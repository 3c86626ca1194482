using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>Messages taken out of their leases to be settled.</summary>
/// <param name="ReceiptIndexes">The indexes of their receipts in the request.</param>
internal readonly record struct SettlingMessages(MessageRun Run, List<int> ReceiptIndexes)
{
    /// <summary>Merges adjacent runs with equal attempt counts, so that many receipts cost as little as a few.</summary>
    public static List<SettlingMessages> Joined(List<SettlingMessages> taken)
    {
        taken.Sort(static (one, other) => one.Run.First.CompareTo(other.Run.First));
        int last = 0;
        for (int i = 1; i < taken.Count; i++)
        {
            if (taken[last].Run.End == taken[i].Run.First && taken[last].Run.History == taken[i].Run.History)
            {
                taken[last].ReceiptIndexes.AddRange(taken[i].ReceiptIndexes);
                taken[last] = taken[last] with { Run = taken[last].Run with { Count = taken[last].Run.Count + taken[i].Run.Count } };
            }
            else
            {
                taken[++last] = taken[i];
            }
        }

        if (taken.Count > 0)
        {
            taken.RemoveRange(last + 1, taken.Count - last - 1);
        }

        return taken;
    }

    public static void RecordResult(SettleOutcome[] outcomes, List<SettlingMessages> settled, Error error)
    {
        foreach (SettlingMessages one in settled)
        {
            foreach (int place in one.ReceiptIndexes)
            {
                // A receipt is split around its cancelled messages, and fails if any part does.
                outcomes[place] = outcomes[place] with
                {
                    Error = error.Code == ErrorCode.None ? outcomes[place].Error : error,
                    LeaseExpiresAt = UnixMillis.None,
                };
            }
        }
    }
}
