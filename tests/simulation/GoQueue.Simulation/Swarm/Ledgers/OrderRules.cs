namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>W3: order and unique ids hold where the guides promise them.</summary>
internal static class OrderRules
{
    public static void Check(Ledger ledger, List<Account> accounts)
    {
        foreach (
            Account[] key in accounts
                .Where(static one => one.Group == Ledger.Main)
                .GroupBy(static one => one.Message.Key, static (_, same) => same.ToArray())
        )
        {
            foreach ((Account first, Account second) in key.SelectMany(_ => key, static (first, second) => (first, second)))
            {
                if (first.Message.SharesOrderWith(second.Message) && first.Message.Precedes(second.Message))
                {
                    CheckOrder(ledger, first, second);
                }

                CheckUnique(ledger, first, second.Message);
                CheckSerialRuns(ledger, first, second);
                CheckReplaced(ledger, first, second.Message);
            }

            CheckDuplicates(ledger, key);
        }

        if (ledger.Has(Feature.Exclusive) && !ledger.Has(Feature.KeyOrder))
        {
            CheckPartitions(ledger, accounts.FindAll(static one => one.Group == Ledger.Main && one.Has(Step.Delivered)));
        }
    }

    /// <summary>A member receives a partition in the order of its offsets, whatever the keys are.</summary>
    private static void CheckPartitions(Ledger ledger, List<Account> delivered)
    {
        foreach (
            Account[] partition in delivered
                .OrderBy(static one => one.Message.Position)
                .GroupBy(static one => one.Message.Position?.Partition, static (_, same) => same.ToArray())
        )
        {
            for (int next = 1; next < partition.Length; next++)
            {
                CheckOrder(ledger, partition[next - 1], partition[next]);
            }
        }
    }

    /// <summary>A later delivery of the first message proves that it was still pending.</summary>
    private static bool IsPendingAt(Account account, Call call) =>
        account.Of(Step.Delivered).Any(later => call.Precedes(later.Call) && !account.May(Step.Replayed, call.Start, later.Call.End));

    private static void CheckOrder(Ledger ledger, Account first, Account second)
    {
        foreach (Entry delivery in second.Of(Step.Delivered).Where(one => IsPendingAt(first, one.Call)))
        {
            bool isInOrder = ledger.Has(Feature.KeyOrder)
                ? first.Of(Step.Delivered).Any(one => one.Call == delivery.Call)
                : !ledger.Has(Feature.Exclusive)
                    || first.Of(Step.Delivered).Any(one => one.Text == delivery.Text && one.Call.Start <= delivery.Call.Start)
                    || Allowance.PassedNack.If(
                        first.Entries.Exists(one => one.Step is Step.Failed or Step.Rejected && one.Call.Start < delivery.Call.End)
                    );
            bool mayHaveEnded = first.Entries.Exists(one => one.Ends && !one.Call.IsConfirmed && one.Call.Start < delivery.Call.End);

            // The key still ends with its newer value, because a new leader delivers both again.
            bool areRepeated =
                first.MayOutliveCompaction
                && first.Of(Step.Delivered).All(one => !delivery.Call.Precedes(one.Call) || second.EndBefore(one.Call) is null);
            first.Require(
                isInOrder || mayHaveEnded || areRepeated,
                "W3",
                $"a message is overtaken: {delivery.Call}\n  by {second.Message}"
            );
        }
    }

    /// <summary>An undeclared shared group takes precedence over an exclusive group.</summary>
    private static bool EndsRuns(Ledger ledger) =>
        !Allowance.UniqueBesideShared.If(ledger.Has(Feature.Exclusive) && ledger.Has(Feature.Bystander));

    private static void CheckSerialRuns(Ledger ledger, Account first, Account second)
    {
        bool areRuns =
            first.Message.IsUnique
            && second.Message.IsUnique
            && first.Uses(Feature.Shared)
            && !Allowance.RunsAfterReset.If(ledger.Has(Feature.Reset))
            && first.Message.Position?.Partition == second.Message.Position?.Partition
            && first.Message.Position?.Offset < second.Message.Position?.Offset;
        foreach (Entry delivery in second.Of(Step.Delivered).Where(one => areRuns && IsPendingAt(first, one.Call)))
        {
            bool mayHaveEnded = first.Entries.Exists(one => one.Ends && !one.Call.IsConfirmed && one.Call.Start < delivery.Call.End);
            first.Require(
                mayHaveEnded,
                "W3",
                $"a run starts before an earlier run of its id has ended: {delivery.Call}\n  {second.Message}"
            );
        }

        foreach (Entry delivery in second.Of(Step.Delivered).Where(_ => areRuns))
        {
            first.Require(
                !first.Of(Step.Delivered).Any(one => one.Call == delivery.Call),
                "W3",
                $"one poll has two runs of an id: {delivery.Call}\n  {second.Message}"
            );
        }
    }

    /// <summary>A new leader does not know that a run in progress has a successor, until a poll has read that successor.</summary>
    private static void CheckReplaced(Ledger ledger, Account first, Message second)
    {
        if (
            !second.MayReplace(first.Message)
            || first.Message.Origin.Length > 0
            || !second.Publish.IsConfirmed
            || !first.Message.Publish.Precedes(second.Publish)
        )
        {
            return;
        }

        bool wasDelayed = first.Message.Earliest > second.Publish.End;
        bool keepsLeader = !ledger.Has(Feature.Faults) && !ledger.Has(Feature.Upgrade) && ledger.Moves.Count == 0;
        foreach (Entry delivery in first.Of(Step.Delivered).Where(one => second.Publish.Precedes(one.Call)))
        {
            first.Require(
                !wasDelayed && (!keepsLeader || !first.Uses(Feature.Shared) || first.May(Step.Replayed, 0, delivery.Call.End)),
                "W3",
                $"a replaced run starts: {delivery.Call}\n  after {second}"
            );
        }
    }

    private static void CheckUnique(Ledger ledger, Account first, Message second)
    {
        bool isPending =
            EndsRuns(ledger)
            && first.Message.Origin.Length == 0
            && second is { Origin.Length: 0, Replaces: false }
            && second.Publish.IsConfirmed
            && first.Message.Publish.Precedes(second.Publish)
            && IsPendingAt(first, second.Publish)
            && !first.Entries.Exists(one => one.Ends && one.Call.Start < second.Publish.End);
        first.Require(
            !first.Message.IsUnique || !second.IsUnique || !isPending,
            "W3",
            $"two jobs with one unique id are pending\n  {second}"
        );
    }

    /// <summary>A purged job runs until its lease ends. A lost response can hide a lease or an uncommitted settlement.</summary>
    private static bool HasEnded(Ledger ledger, Account run, Call call) =>
        run.EndBefore(call) is { Step: Step.Acknowledged or Step.Cancelled, IsTransactional: false }
        || (
            !ledger.Has(Feature.Faults)
            && ledger.Moves.Count == 0
            && !run.Has(Step.Replayed)
            && run.Of(Step.Observed).Any(one => one.Call.Precedes(call))
            && run.Message.Entries.TrueForAll(one =>
                one.Group != Ledger.Main || Math.Max(one.Until, one.Call.OpenUntil) + 1000 < call.Start
            )
        );

    /// <summary>The broker records the end of a cancelled job when its lease ends.</summary>
    private static bool IsStoppingAt(Account run, double time) =>
        Allowance.GroupDuringCancellation.If(
            run.EndBefore(new Call(time)) is { Step: Step.Cancelled }
                && run.Entries.Exists(one => one.Step is Step.Delivered or Step.Extended && one.Until > time)
        );

    /// <summary>A late group never ends the jobs that are pending at its creation or later.</summary>
    private static void CheckDuplicates(Ledger ledger, Account[] key)
    {
        foreach (Account duplicate in key.Where(one => one.Message.IsDuplicate && EndsRuns(ledger)))
        {
            Call publish = duplicate.Message.Publish;
            Call decision = publish.End < ledger.LateGroupSince ? publish : new Call(Math.Min(publish.Start, ledger.LateGroupSince));
            bool mayBePending = key.Any(one =>
                one.Message is { IsUnique: true, Origin.Length: 0 }
                && !one.Message.Publish.IsRejected
                && one.Message.Publish.Start <= publish.End
                && (!HasEnded(ledger, one, decision) || (decision != publish && IsStoppingAt(one, ledger.LateGroupSince)))
            );
            IEnumerable<string> earlier = key.Where(one => one.Message.Publish.Start < publish.Start)
                .Select(static one => $"\n  {one.Message}");
            duplicate.Require(mayBePending, "W3", $"a unique job is dropped although its predecessors have ended{string.Concat(earlier)}");
        }
    }
}
