namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>W3: order and exclusion hold where the guides promise them.</summary>
internal static class OrderRules
{
    public static void Check(Ledger ledger, List<Account> accounts)
    {
        // Only durable leases survive a change of the leader.
        bool keepsLeases = ledger.Has(Feature.Durable) || (ledger.Has(Feature.Shared) && !ledger.Has(Feature.Faults));
        foreach (
            Account[] key in accounts
                .Where(static one => one.Group == Ledger.Main)
                .GroupBy(static one => one.Message.Key, static (_, same) => same.ToArray())
        )
        {
            foreach ((Account first, Account second) in key.SelectMany(_ => key, static (first, second) => (first, second)))
            {
                bool haveOrder = first.Message.SharesOrderWith(second.Message);
                if (haveOrder && first.Message.Precedes(second.Message))
                {
                    CheckOrder(ledger, first, second);
                }

                CheckUnique(ledger, first, second.Message);
                CheckSerialRuns(ledger, first, second);

                if (keepsLeases && (first == second || (haveOrder && ledger.Has(Feature.KeyOrder))))
                {
                    CheckExclusion(ledger, first, second, ledger.Has(Feature.KeyOrder) ? key : [first]);
                }
            }

            CheckDuplicates(ledger, key);
        }
    }

    /// <summary>A later delivery of the first message proves that it was still pending.</summary>
    private static bool IsPendingAt(Account account, Call call) =>
        account.Of(Step.Delivered).Any(later => call.Precedes(later.Call) && !account.May(Step.Replayed, call.Start, later.Call.End));

    private static void CheckOrder(Ledger ledger, Account first, Account second)
    {
        foreach (Entry delivery in second.Of(Step.Delivered).Where(one => IsPendingAt(first, one.Call)))
        {
            // Without key order, a message that a member has returned loses its position.
            bool isInOrder = ledger.Has(Feature.KeyOrder)
                ? first.Of(Step.Delivered).Any(one => one.Call == delivery.Call)
                : !ledger.Has(Feature.Exclusive)
                    || first.Of(Step.Delivered).Any(one => one.Text == delivery.Text && one.Call.Start <= delivery.Call.Start)
                    || first.Entries.Exists(one => one.Step is Step.Failed or Step.Rejected && one.Call.Start < delivery.Call.End);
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

    /// <param name="related">The messages whose settlement can end the leases.</param>
    private static void CheckExclusion(Ledger ledger, Account first, Account second, Account[] related)
    {
        foreach (Entry one in first.Of(Step.Delivered))
        {
            foreach (
                Entry other in second
                    .Of(Step.Delivered)
                    .Where(other => other.Call.End > one.Call.End && other.Call.End < one.Until - Ledger.Skew)
            )
            {
                double from = Math.Min(one.Call.Start, other.Call.Start);
                bool mayHaveEnded =
                    other.Call.End >= other.Until - Ledger.Skew
                    || (first.Uses(Feature.Sqs) && first.Message != second.Message && first.Message.DeletedAt < one.Until)
                    || related
                        .SelectMany(static account => account.Message.Entries)
                        .Where(static entry => entry is { Group: Ledger.Main, Step: not (Step.Delivered or Step.Reported) })
                        .Select(static entry => entry.Call)
                        .Concat(ledger.Moves)
                        .Any(call => call.End >= from && call.Start <= other.Call.End);
                first.Require(
                    mayHaveEnded,
                    "W3",
                    $"two consumers hold one message or key: {one.Call} and {other.Call}\n  of {second.Message}"
                );
            }
        }
    }

    /// <summary>An undeclared shared group takes precedence over an exclusive group.</summary>
    private static bool EndsRuns(Ledger ledger) => ledger.Has(Feature.Shared) || !ledger.Has(Feature.Bystander);

    private static void CheckSerialRuns(Ledger ledger, Account first, Account second)
    {
        bool areRuns =
            first.Message.IsUnique
            && second.Message.IsUnique
            && first.Uses(Feature.Shared)
            && !ledger.Has(Feature.Reset)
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

    private static void CheckUnique(Ledger ledger, Account first, Message second)
    {
        bool isPending =
            EndsRuns(ledger)
            && second.Origin.Length == 0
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

    /// <summary>A late group never ends the jobs that are pending at its creation or later.</summary>
    private static void CheckDuplicates(Ledger ledger, Account[] key)
    {
        foreach (Account duplicate in key.Where(one => one.Message.IsDuplicate && EndsRuns(ledger)))
        {
            Call publish = duplicate.Message.Publish;
            Call decision = publish.End < ledger.LateGroupSince ? publish : new Call(Math.Min(publish.Start, ledger.LateGroupSince));
            bool mayBePending = key.Any(one =>
                (one.Message.IsUnique || one.Message.Origin.Length > 0)
                && !one.Message.Publish.IsRejected
                && one.Message.Publish.Start <= publish.End
                && one.EndBefore(decision) is not { Step: Step.Acknowledged, IsTransactional: false }
            );
            duplicate.Require(mayBePending, "W3", $"a unique job is dropped although its predecessors have ended");
        }
    }
}
