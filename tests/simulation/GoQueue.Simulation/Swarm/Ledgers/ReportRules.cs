namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>W4 and W5: reasons, results and states belong to their own message and fit its history.</summary>
internal static class ReportRules
{
    /// <summary>Starts every reason and result that a client sends.</summary>
    public const string Mark = "#";

    public static void Check(Ledger ledger, List<Account> accounts)
    {
        foreach (Account account in accounts)
        {
            foreach (Entry deadLetter in account.Of(Step.DeadLettered))
            {
                bool isOwn = account.Entries.Exists(one =>
                    one.Step is Step.Failed or Step.Rejected && one.Text == deadLetter.Text!.Split(';')[0]
                );
                account.Require(
                    isOwn || !deadLetter.Text!.StartsWith(Mark, StringComparison.Ordinal),
                    "W4",
                    $"a dead letter has the reason of another request"
                );
                Entry? end = account.EndBefore(deadLetter.Call);
                account.Require(isOwn || end?.Step != Step.Rejected, "W5", $"a dead letter lacks the consumer's reason");
                account.Require(end?.Step is not (Step.Acknowledged or Step.Cancelled), "W2", $"a message is dead-lettered after its end");
                account.Require(HasCause(ledger, account, deadLetter), "W2", $"a message is dead-lettered too early");
            }

            foreach (Entry report in account.Of(Step.Reported))
            {
                account.Require(IsTrue(ledger, account, report), "W5", $"a job has a wrong state or result: {report}");
            }
        }
    }

    private static bool HasCause(Ledger ledger, Account account, Entry deadLetter)
    {
        double time = deadLetter.Call.Start + (2 * Ledger.Skew);
        bool mayBeDeleted = account.MayBeDeletedBy(time) || account.Has(Step.Purged);
        bool mayMissDeliveries = ledger.Has(Feature.Faults) || ledger.Moves.Count > 0;
        int limit = account.Group == Ledger.Main ? ledger.Promises.MaxAttempts : int.MaxValue;
        return deadLetter.Text == "expired" ? account.MayBeExpiredBy(time) || (account.Uses(Feature.Sqs) && mayBeDeleted)
            : deadLetter.Text!.StartsWith("retention", StringComparison.Ordinal) ? mayBeDeleted
            : account.Has(Step.Rejected)
                || mayBeDeleted
                || (deadLetter.Attempt >= limit && (mayMissDeliveries || account.Of(Step.Delivered).Count() >= limit));
    }

    private static bool MayBeSkipped(Account account, double time) =>
        (account.Message.IsFiltered && account.Uses(Feature.Filter))
        || account.May(Step.Purged, 0, time)
        || account.May(Step.Skipped, 0, time)
        || Allowance.DecidedDeletion.If(account.Uses(Feature.WorkQueue) && account.Of(Step.Replayed).Any(static one => one.IsDoubtful))
        || account.MayBeExpiredBy(time)
        || account.MayBeDeletedBy(time)
        || account.MayBeCompactedBy(time);

    private static bool IsTrue(Ledger ledger, Account account, Entry report)
    {
        Entry? end = account.EndBefore(report.Call);
        if (report.State is "Waiting" or "Running" or "Retrying" or "Delayed" or "Throttled")
        {
            // A cancelled job runs until its lease ends, and a transaction's marker can follow the response to its commit.
            return end is null or { Step: Step.Cancelled } or { IsTransactional: true }
                && report.State switch
                {
                    "Delayed" => account.Of(Step.Failed).Any(static one => one.IsSnooze) || account.Uses(Feature.Sqs),
                    "Throttled" => ledger.Has(Feature.Limits),
                    "Retrying" => account.May(Step.Delivered, 0, report.Call.End)
                        || account.MayBeExpiredBy(report.Call.End)
                        || ledger.Has(Feature.Faults)
                        || ledger.Moves.Count > 0,
                    _ => true,
                };
        }

        bool mayBeSkipped = report.State == "Skipped" || (report.State == "Finished" && !account.HasHistory);
        bool returns = account
            .Of(Step.Delivered)
            .Where(one => !mayBeSkipped || !account.MayOutliveExpiry(report.Call, one.Call))
            .Any(one => report.Call.Precedes(one.Call) && !account.May(Step.Replayed, report.Call.Start, one.Call.End));
        bool hasUnknownEnd = account.Entries.Exists(static one => one.Ends && !one.Call.IsConfirmed);
        if (returns && !hasUnknownEnd && !account.MayOutliveCompaction)
        {
            return false;
        }

        if (end is { Step: Step.Acknowledged, Text: { } result } && !account.Has(Step.Purged))
        {
            return report.State == "Finished" && report.Text == result;
        }

        return report.State switch
        {
            "Finished" when account.HasHistory => account.Of(Step.Acknowledged).Any(one => one.Text == report.Text),
            "Cancelled" => account.Has(Step.Cancelled) || account.MayBeReplaced,
            "Failed" when account.MayVanishBeforeDeadLetter => true,
            "Dead" or "Failed" => account.Has(Step.DeadLettered),
            "Skipped" when account.HasHistory => MayBeSkipped(account, report.Call.End),
            _ => MayBeSkipped(account, report.Call.End)
                || (report.State == "Settled" && account.MayBeReplaced)
                || account.Entries.Exists(one => one.Ends && one.Call.Start <= report.Call.End),
        };
    }
}
