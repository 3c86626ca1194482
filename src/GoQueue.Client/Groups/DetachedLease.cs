namespace GoQueue.Client.Groups;

/// <summary>Replaces the broker's lease in a message from <see cref="GoQueueModelFactory"/>.</summary>
internal sealed class DetachedLease(int attempt, Action<MessageOutcome>? onSettled)
{
    private int settled;

    public int Attempt => attempt;

    public bool IsSettled => Volatile.Read(ref settled) != 0;

    public static MessageOutcome OutcomeOf(Settlement settlement) =>
        settlement switch
        {
            Settlement.Ack => MessageOutcome.Acknowledged,
            Settlement.Nack => MessageOutcome.Nacked,
            Settlement.Reject => MessageOutcome.Rejected,
            Settlement.Snooze => MessageOutcome.Snoozed,
            _ => MessageOutcome.Released,
        };

    public void Settle(Settlement settlement)
    {
        if (Interlocked.Exchange(ref settled, 1) == 0)
        {
            onSettled?.Invoke(OutcomeOf(settlement));
        }
    }
}
