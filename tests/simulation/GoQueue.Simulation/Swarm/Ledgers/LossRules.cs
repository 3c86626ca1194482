using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>W1: each group processes or dead-letters every confirmed message, unless that message has an excuse.</summary>
internal static class LossRules
{
    public static void Check(Ledger ledger, List<Account> accounts)
    {
        foreach (Account account in accounts.Where(static one => one.IsOwed && !IsDone(one)))
        {
            account.Excuse = FindExcuse(ledger, account);
            account.Require(account.Excuse is not null, "W1", $"a message has vanished");
        }

        foreach (Account account in accounts.Where(one => one.Message.DeletedAt < Call.Never && !ledger.Has(Feature.WorkQueue)))
        {
            account.Require(
                account.MayBeDeletedBy(account.Message.DeletedAt)
                    || account.Has(Step.Purged)
                    || account.Message.IsCut
                    || ledger.Has(Feature.Purge),
                "W1",
                $"a message is deleted before its retention has ended"
            );
        }

        foreach (IGrouping<string, Account> group in accounts.GroupBy(static one => one.Group))
        {
            CheckCount(ledger, group);
        }
    }

    /// <summary>The count lies between the certain losses and the messages without a confirmed end. A reset clears it.</summary>
    private static void CheckCount(Ledger ledger, IGrouping<string, Account> group)
    {
        double since = ledger
            .Resets.Where(one => one.Group == group.Key && !one.Call.IsRejected)
            .Select(static one => one.Call.End)
            .DefaultIfEmpty()
            .Max();
        Account[] lost =
        [
            .. group.Where(one =>
                one.Excuse == Excuse.Retention && (one.Message.Publish.Start >= since || group.Key == Ledger.Kafka) && IsCounted(one, group)
            ),
        ];
        int possible = group.Count(one => MayBeCounted(ledger, one));
        long reported = ledger.ReportedLosses.GetValueOrDefault(group.Key);
        bool isEstimate = Allowance.EstimatedLosses.If(ledger.WasShort && ledger.Promises.Retention is not null);
        SimulationFailure.Unless(
            lost.Length <= reported || isEstimate,
            "W5",
            $"losses are not reported: {reported} of {lost.Length} in group {group.Key}\n{Describe(lost)}"
        );
        SimulationFailure.Unless(
            reported <= possible
                || isEstimate
                || Allowance.CountBeforeUpgrade.If(
                    ledger.Has(Feature.Upgrade) && group.Any(one => one.Uses(Feature.Sqs) && one.MayBeDeletedBy(ledger.HistorySince))
                )
                || Allowance.KafkaLossCount.If(
                    group.Key == Ledger.Kafka
                        && (possible > 0 || ledger.Has(Feature.Reset))
                        && (ledger.Has(Feature.Faults) || ledger.Has(Feature.Reset) || ledger.Moves.Count > 0)
                ),
            "W5",
            $"too many losses are reported: {reported} of {possible} in group {group.Key}\n{Describe(group)}"
        );
    }

    private static string Describe(IEnumerable<Account> accounts) =>
        string.Join('\n', accounts.Where(static one => one.Excuse is not null).Select(static one => $"{one.Excuse}: {one.Message}"));

    private static bool IsCounted(Account lost, IEnumerable<Account> group) =>
        !Allowance.QueueRetention.If(lost.Uses(Feature.Sqs))
        && !Allowance.KafkaLossCount.If(
            lost.Group == Ledger.Kafka
                && !group.Any(one =>
                    one.Message.Position?.Partition == lost.Message.Position?.Partition
                    && one.EndBefore(lost.Message.Publish)?.Step == Step.Acknowledged
                )
        );

    private static bool MayBeCounted(Ledger ledger, Account account)
    {
        Message message = account.Message;
        bool isUnwanted =
            (message.IsFiltered && account.Uses(Feature.Filter)) || (message.Origin.Length > 0 && message.Target != account.Group);
        bool isInFlight =
            Allowance.QueueRetention.If(account.Uses(Feature.Sqs)) || Allowance.KafkaLossCount.If(account.Group == Ledger.Kafka);
        return !message.Publish.IsRejected
            && account.MayBeDeletedBy(account.GivenUpBy)
            && (!isUnwanted || Allowance.EstimatedLosses.If(ledger.Has(Feature.Tiering)))
            && (isInFlight || account.EndBefore(new Call(ledger.Now + 1)) is null or { Step: Step.Purged or Step.Skipped });
    }

    /// <summary>Only the client's statement counts. A commit or a lag of zero proves nothing.</summary>
    private static bool IsDone(Account account) =>
        account.Of(Step.Processed).Any(one => one.Call.Start >= account.OwedSince)
        || account.Of(Step.DeadLettered).Any(one => one.Call.Start >= account.OwedSince - (2 * Ledger.Skew))
        || Allowance.LateReceipt.If(account.Uses(Feature.Sqs) && account.May(Step.Acknowledged, account.OwedSince));

    private static Excuse? FindExcuse(Ledger ledger, Account account)
    {
        Message message = account.Message;
        double since = account.OwedSince;
        double by = account.GivenUpBy;
        bool isInLog = ledger.Log.Contains(message);
        bool hasFailed = account.Of(Step.Failed).Any(one => one.IsCertain && !account.May(Step.Replayed, one.Call.Start));
        return message.IsFiltered && account.Uses(Feature.Filter) ? Excuse.Filtered
            : account.May(Step.Cancelled, since) ? Excuse.Cancelled
            : account.MayBeReplaced && !account.HasFinalFailure ? Excuse.Replaced
            : account.May(Step.Purged, since) ? Excuse.Purged
            : account.May(Step.Skipped, since) ? Excuse.ForwardReset
            : Allowance.QueueRetention.If(account.Uses(Feature.Sqs) && account.MayBeDeletedBy(by)) ? Excuse.Retention
            : account.HasFinalFailure ? null
            : account.MayBeExpiredBy(by) && account.Group != Ledger.Kafka && !ledger.Promises.DeadLettersExpired ? Excuse.Expired
            : account.MayBeCompactedBy(by)
            && !message.IsCut
            && (account.HasNewerValue || message.IsTombstone || account.Group == Ledger.Kafka)
                ? Excuse.NewerValue
            : isInLog && !account.Has(Step.Observed) ? null
            : message.IsCut ? Excuse.ForcedPromotion
            : account.MayBeDeletedBy(by) && !hasFailed ? Excuse.Retention
            : null;
    }
}
