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

        foreach (IGrouping<string, Account> group in accounts.GroupBy(static one => one.Group))
        {
            Account[] lost = [.. group.Where(one => one.Excuse == Excuse.Retention && IsCounted(one, group))];
            long reported = ledger.ReportedLosses.GetValueOrDefault(group.Key);
            SimulationFailure.Unless(
                lost.Length <= reported,
                "W5",
                $"losses are not reported: {reported} of {lost.Length} in group {group.Key}\n"
                    + $"{string.Join('\n', lost.Select(static one => one.Message))}"
            );
            SimulationFailure.Unless(
                reported == 0 || Deletes(ledger) || ledger.Has(Feature.Reset),
                "W5",
                $"a topic that keeps its messages reports losses: {reported} in group {group.Key}"
            );
        }
    }

    /// <summary>An SQS queue counts no losses, as at AWS. A Kafka group counts them from its first commit in the partition.</summary>
    private static bool IsCounted(Account lost, IEnumerable<Account> group) =>
        lost.Group != Ledger.Kafka
            ? !lost.Uses(Feature.Sqs)
            : group.Any(one =>
                one.Message.Position?.Partition == lost.Message.Position?.Partition
                && one.EndBefore(lost.Message.Publish)?.Step == Step.Acknowledged
            );

    private static bool Deletes(Ledger ledger) => ledger.Has(Feature.Retention) && !ledger.KeepsUnsettled;

    /// <summary>Only the client's statement counts. A commit or a lag of zero proves nothing.</summary>
    private static bool IsDone(Account account) =>
        account.Of(Step.Processed).Any(one => one.Call.Start >= account.OwedSince)
        || account.Of(Step.DeadLettered).Any(one => one.Call.Start >= account.OwedSince - (2 * Ledger.Skew))
        || (account.Uses(Feature.Sqs) && account.May(Step.Acknowledged, account.OwedSince)); // a late receipt outlives a reset

    private static Excuse? FindExcuse(Ledger ledger, Account account)
    {
        Message message = account.Message;
        double since = account.OwedSince;
        bool isInLog = ledger.Log.Contains(message);

        // Each replica compacts its own log, so the last leader can have a message that an earlier one had removed.
        bool mayBeCompacted = ledger.Has(Feature.Compaction) && (!isInLog || ledger.Has(Feature.Faults));
        bool dropsExpired = account.Group == Ledger.Kafka ? mayBeCompacted : !ledger.DeadLettersExpired;
        bool awaitsDeadLetter =
            !account.Uses(Feature.Sqs)
            && account.Entries.Exists(one =>
                one is { Step: Step.Failed or Step.Rejected, IsCertain: true, IsOfCopy: false }
                && !account.May(Step.Replayed, one.Call.Start)
            );
        return message.IsFiltered && account.Uses(Feature.Filter) ? Excuse.Filtered
            : account.May(Step.Cancelled, since) ? Excuse.Cancelled
            : account.May(Step.Purged, since) ? Excuse.Purged
            : account.May(Step.Skipped, since) ? Excuse.ForwardReset
            : message.Ttl is not null && dropsExpired ? Excuse.Expired
            : mayBeCompacted && !message.IsCut && (account.HasNewerValue || message.IsTombstone) ? Excuse.NewerValue
            : isInLog && !(account.Uses(Feature.Sqs) && Deletes(ledger)) ? null
            : message.IsCut ? Excuse.ForcedPromotion
            : Deletes(ledger) && !awaitsDeadLetter ? Excuse.Retention
            : null;
    }
}
