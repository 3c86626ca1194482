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
                CheckRetry(ledger, account, delivery);
            }

            int ends = account.Entries.Count(static one =>
                one is { Step: Step.Acknowledged or Step.DeadLettered, IsTransactional: true, IsCertain: true }
            );
            account.Require(ends <= 1 + account.Of(Step.Replayed).Count(), "W2", $"several transactions have ended one message");
        }

        if (ledger.Has(Feature.Compaction))
        {
            CheckKeys(ledger);
        }
    }

    private static void CheckDelivery(Account account, Call poll)
    {
        Message message = account.Message;

        bool readsAll = Allowance.KafkaReadsAll.If(account.Group == Ledger.Kafka);
        account.Require(!message.Publish.IsRejected || readsAll, "W2", $"an aborted or duplicate message is delivered");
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
            readsAll || !(poll.Start > message.LocatedAt + message.Ttl + Ledger.Skew),
            "W2",
            $"an expired message is delivered: {poll}"
        );
    }

    private static void CheckRetry(Ledger ledger, Account account, Entry delivery)
    {
        Call poll = delivery.Call;
        int nacks = account.NacksBefore(poll);
        account.Require(nacks < ledger.Promises.MaxAttempts, "W2", $"a message is delivered after its last attempt: {poll}");
        account.Require(delivery.Attempt == 0 || delivery.Attempt > nacks, "W5", $"a delivery has too low an attempt: {poll}");
        foreach (Entry failure in account.Of(Step.Failed).Where(one => one.IsCertain && one.Call.Precedes(poll)))
        {
            bool isShortened = account.Entries.Exists(one =>
                one != failure
                && one.Call.End >= failure.Call.Start
                && one.Call.Start <= poll.End
                && (
                    one.Step is Step.Retried or Step.Replayed
                    || Allowance.LateReceipt.If(account.Uses(Feature.Sqs) && one.Step is Step.Failed or Step.Released or Step.Extended)
                )
            );
            double due =
                failure.Until > 0
                    ? failure.Until
                    : failure.Request.Start + ledger.Promises.Backoff(1 + account.NacksBefore(failure.Request));
            account.Require(isShortened || poll.End >= due - Ledger.Skew, "W2", $"a retry is early: {poll}");
        }
    }

    /// <summary>For compaction, a value that has expired is a tombstone.</summary>
    private static bool HadExpired(Message value, double time) => value.LocatedAt + value.Ttl + Ledger.Skew < time;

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
                && !HadExpired(key.Last(), Math.Min(one.CompactedAt, ledger.Now))
            );
            SimulationFailure.Unless(newer is null, "W2", $"a key has an old value\n  {key.Last()}\n  replaced by {newer}");
        }
    }
}
