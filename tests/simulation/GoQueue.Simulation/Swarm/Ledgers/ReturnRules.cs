using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>W2: no delivery is early, unwanted, or follows a confirmed end. A deleted key stays deleted.</summary>
internal static class ReturnRules
{
    public static void Check(Ledger ledger, List<Account> accounts)
    {
        foreach (Account account in accounts)
        {
            foreach (Entry delivery in account.Of(Step.Delivered))
            {
                CheckDelivery(account, delivery.Call);
            }

            // The original of a restored topic can still write a dead letter after the backup.
            int ends = account.Entries.Count(one =>
                one is { Step: Step.Acknowledged, IsTransactional: true, IsCertain: true }
                || (
                    one.Step == Step.DeadLettered
                    && !ledger.Moves.Exists(move => move.Start <= one.Call.Start + 1000 && one.Call.Start <= move.End)
                )
            );
            account.Require(ends <= 1 || account.Has(Step.Replayed), "W2", $"several transactions have ended one message");
        }

        if (ledger.Has(Feature.Compaction))
        {
            CheckKeys(ledger);
        }
    }

    private static void CheckDelivery(Account account, Call poll)
    {
        Message message = account.Message;

        // The Kafka consumer reads uncommitted messages.
        account.Require(
            !message.Publish.IsRejected || account.Group == Ledger.Kafka,
            "W2",
            $"an aborted or duplicate message is delivered"
        );
        account.Require(
            message.Origin.Length == 0 || message.Target == account.Group,
            "W2",
            $"a copy is delivered that was not redriven for this group"
        );
        account.Require(!message.IsFiltered || !account.Uses(Feature.Filter), "W2", $"a filtered message is delivered");
        account.Require(poll.End >= message.Earliest, "W2", $"a delayed message is early: {poll}");
        account.Require(
            account.EndBefore(poll) is null,
            "W2",
            $"a message returns after its end: {account.EndBefore(poll)}, and then {poll}"
        );
        account.Require(
            account.Group == Ledger.Kafka || !(poll.Start > message.LocatedAt + message.Ttl + Ledger.Skew),
            "W2",
            $"an expired message is delivered: {poll}"
        );
        foreach (Entry failure in account.Of(Step.Failed).Where(one => one.IsCertain && one.Call.Precedes(poll)))
        {
            bool isShortened = account.Entries.Exists(one =>
                one != failure
                && one.Call.End >= failure.Call.Start
                && one.Call.Start <= poll.End
                && (one.Step is Step.Retried or Step.Replayed || (account.Uses(Feature.Sqs) && one.Step is Step.Failed or Step.Released))
            );
            account.Require(isShortened || poll.End >= failure.Until - Ledger.Skew, "W2", $"a retry is early: {poll}");
        }
    }

    private static void CheckKeys(Ledger ledger)
    {
        foreach (IGrouping<string, Message> key in ledger.Log.GroupBy(static one => one.Key).Where(static key => !key.Last().IsTombstone))
        {
            // Retention and purges work per partition, as in Kafka.
            Message? newer = ledger.Messages.Find(one =>
                one.Key == key.Key
                && one.Origin.Length == 0
                && one.Publish.IsConfirmed
                && one.Position is not null
                && one.DeletedAt == Call.Never
                && key.Last().Precedes(one)
                && key.Last().SharesOrderWith(one)
            );
            SimulationFailure.Unless(newer is null, "W2", $"a key has an old value\n  {key.Last()}\n  replaced by {newer}");
        }
    }
}
