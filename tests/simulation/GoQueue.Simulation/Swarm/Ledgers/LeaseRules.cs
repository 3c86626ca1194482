namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>W3: leases exclude each other, and the limits of the main group hold.</summary>
internal static class LeaseRules
{
    /// <summary>Until then, a node that has just started can become the group's coordinator.</summary>
    private const double StartTime = 1500;

    public static void Check(Ledger ledger, List<Account> accounts)
    {
        Promises promises = ledger.Promises;
        ILookup<string, Account> keys = accounts
            .Where(static one => one.Group == Ledger.Main)
            .ToLookup(static one => one.Message.Key, StringComparer.Ordinal);
        Lease[][] byKey =
        [
            .. keys.Select(key =>
                key.SelectMany(one => one.Of(Step.Delivered), (one, delivery) => LeaseOf(ledger, one, delivery, key))
                    .OrderBy(static one => one.From)
                    .ToArray()
            ),
        ];
        Lease[] all = [.. byKey.SelectMany(static leases => leases).OrderBy(static one => one.From)];
        if (!Allowance.ExtraBurst.If(ledger.Has(Feature.Faults) || ledger.Moves.Count > 0))
        {
            int bursts = 1 + ledger.Resets.Count + ledger.Effects.Count(static one => one.Feature == Feature.Split);
            CheckRate(all, promises.Rate, start => Allowance.ExtraBurst.If(start < StartTime) ? 2 : 1);
            Array.ForEach(Array.FindAll(byKey, static leases => leases is [{ Message.HasKey: true }, ..]), leases =>
                CheckRate(leases, promises.KeyRate, _ => bursts)
            );
        }

        if (
            Allowance.MemberLeases.If(ledger.Has(Feature.Exclusive))
            || Allowance.VolatileLeases.If(ledger.Has(Feature.Faults) && !ledger.Has(Feature.Durable))
        )
        {
            return;
        }

        CheckOverlaps(all, promises.Concurrency, static (_, _) => true, "the concurrency limit is exceeded");
        foreach (Lease[] leases in byKey)
        {
            CheckOverlaps(leases, 1, static (one, other) => one.Message == other.Message, "two consumers hold one message");
            CheckOverlaps(
                leases,
                promises.KeyConcurrency,
                static (one, other) => one.Message.HasKey && one.Message.SharesOrderWith(other.Message),
                "the concurrency limit of a key is exceeded"
            );
            CheckOverlaps(
                leases,
                ledger.Has(Feature.KeyOrder) ? 1 : null,
                static (one, other) => one.Poll != other.Poll && one.Message.SharesOrderWith(other.Message),
                "two consumers hold one key"
            );
        }
    }

    private static void CheckOverlaps(Lease[] leases, int? limit, Func<Lease, Lease, bool> counts, string violation)
    {
        foreach (Lease lease in leases.Where(one => limit is not null && one.From <= one.Until))
        {
            Lease[] others = Array.FindAll(leases, one =>
                !ReferenceEquals(one, lease) && one.From <= lease.From && lease.From < one.Until && counts(one, lease)
            );
            lease.Account.Require(
                others.Length < limit,
                "W3",
                $"{violation}: {lease.Poll}\n  beside {string.Join("\n  ", others.Select(static one => one.Message))}"
            );
        }
    }

    /// <summary>A burst is one message and those of 100 ms. A withdrawn message returns its permit.</summary>
    private static void CheckRate(Lease[] leases, double? rate, Func<double, int> burstsFrom)
    {
        Call[] refunds =
        [
            .. leases
                .Select(static one => one.Account)
                .Distinct()
                .SelectMany(static one => one.Of(Step.Released), static (_, one) => one.Call),
        ];
        for (int first = 0; rate is not null && first < leases.Length; first++)
        {
            double start = Call.Never;
            for (int last = first; last < leases.Length; last++)
            {
                start = Math.Min(start, leases[last].Poll.Start);
                double allowed = (burstsFrom(start) * (1 + (100 * rate.Value))) + (rate.Value * (leases[last].From - start + Ledger.Skew));
                allowed += refunds.Count(one => one.End >= start && one.Start <= leases[last].From);
                leases[last]
                    .Account.Require(
                        last - first + 1 <= allowed,
                        "W3",
                        $"a rate is exceeded by {string.Join("\n  ", leases[first..(last + 1)].Select(static one => $"{one.Poll} {one.Message}"))}"
                    );
            }
        }
    }

    /// <summary>The return of an earlier message of the key also ends the lease.</summary>
    private static Lease LeaseOf(Ledger ledger, Account account, Entry delivery, IEnumerable<Account> key)
    {
        IEnumerable<Account> deciding = key.Where(one =>
            one == account
            || (
                ledger.Has(Feature.KeyOrder)
                && one.Message.Position?.Offset < account.Message.Position?.Offset
                && one.Of(Step.Delivered).Any(other => other.Call == delivery.Call)
            )
        );
        return new Lease(account, delivery.Call, deciding.Min(one => HeldUntil(ledger, one, delivery)));
    }

    private static double HeldUntil(Ledger ledger, Account account, Entry delivery)
    {
        double until = delivery.Until - Ledger.Skew;
        double ended = ledger
            .Moves.Where(move => move.End >= delivery.Call.Start)
            .Select(static move => move.Start)
            .Append(Call.Never)
            .Min();
        foreach (Entry entry in account.Message.Entries.Where(static one => one is { Group: Ledger.Main, IsPassive: false }))
        {
            if (entry.Delivery is null)
            {
                ended = entry.Call.IsRejected || entry.Call.End < delivery.Call.Start ? ended : Math.Min(ended, entry.Request.Start);
            }
            else if (entry.Delivery == delivery.Call)
            {
                until =
                    entry.Step == Step.Extended ? Math.Min(entry.Until - Ledger.Skew, entry.Request.IsConfirmed ? Call.Never : until)
                    : entry.Request.IsConfirmed ? Math.Max(entry.Request.Start, entry.Call.OpenUntil)
                    : Math.Min(until, entry.Request.Start);
            }
        }

        bool mayBeDeleted = Allowance.QueueRetention.If(account.Uses(Feature.Sqs) && account.MayBeDeletedBy(until));
        return Math.Min(ended, mayBeDeleted ? account.Message.Earliest + ledger.Promises.Retention!.Value - Ledger.Skew : until);
    }

    /// <summary>The period in which a consumer or its transaction certainly holds a message.</summary>
    private sealed record Lease(Account Account, Call Poll, double Until)
    {
        public Message Message => Account.Message;

        public double From => Poll.End;
    }
}
