using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Quotas;

/// <summary>
/// A rate limiter that tracks, per subject and rate, the time at which past usage is paid off. An idle subject may burst one second's
/// worth. The .NET rate limiters support neither a test clock nor debt. Thread-safe.
/// </summary>
internal sealed class RateBuckets(TimeProvider time)
{
    private const int MaxKept = 10_000;
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly Dictionary<(QuotaSubject Subject, QuotaResource Rate), Bucket> buckets = [];
    private readonly long began = time.GetTimestamp();

    private TimeSpan Now => time.GetElapsedTime(began);

    /// <summary>Returns the throttle delay, and charges the amount unless the delay exceeds <see cref="IQuotas.MaxWait"/>.</summary>
    public TimeSpan Take(QuotaSubject subject, QuotaResource rate, long perSecond, long amount)
    {
        lock (gate)
        {
            TimeSpan wait = WaitOf(subject, rate);
            if (wait <= IQuotas.MaxWait)
            {
                Add(subject, rate, perSecond, amount);
            }

            return wait;
        }
    }

    /// <summary>Charges the amount unconditionally and returns the delay for the next request.</summary>
    public TimeSpan Spend(QuotaSubject subject, QuotaResource rate, long perSecond, long amount)
    {
        lock (gate)
        {
            Add(subject, rate, perSecond, amount);
            return WaitOf(subject, rate);
        }
    }

    /// <summary>What was counted in the last full second.</summary>
    public long UsedBy(QuotaSubject subject, QuotaResource rate)
    {
        lock (gate)
        {
            return buckets.TryGetValue((subject, rate), out Bucket bucket) ? bucket.In((long)Now.TotalSeconds).Before : 0;
        }
    }

    private TimeSpan WaitOf(QuotaSubject subject, QuotaResource rate) =>
        buckets.TryGetValue((subject, rate), out Bucket known) && known.PaidUntil > Now ? known.PaidUntil - Now : TimeSpan.Zero;

    private void Add(QuotaSubject subject, QuotaResource rate, long perSecond, long amount)
    {
        if (amount == 0)
        {
            return;
        }

        TimeSpan now = Now;
        TimeSpan earliest = now - Burst;
        if (buckets.Count >= MaxKept)
        {
            foreach (
                (QuotaSubject, QuotaResource) quiet in buckets
                    .Where(pair => pair.Value.PaidUntil <= earliest)
                    .Select(static pair => pair.Key)
                    .ToArray()
            )
            {
                buckets.Remove(quiet);
            }
        }

        Bucket bucket = (buckets.TryGetValue((subject, rate), out Bucket known) ? known : new Bucket(earliest, 0, 0, 0)).In(
            (long)now.TotalSeconds
        );
        TimeSpan paid = bucket.PaidUntil > earliest ? bucket.PaidUntil : earliest;
        buckets[(subject, rate)] = bucket with
        {
            PaidUntil = paid + TimeSpan.FromSeconds(Math.Min((double)amount / perSecond, TimeSpan.FromHours(1).TotalSeconds)),
            Amount = bucket.Amount + amount,
        };
    }

    /// <param name="Amount">Usage in the current second.</param>
    /// <param name="Before">Usage in the previous second.</param>
    private readonly record struct Bucket(TimeSpan PaidUntil, long Second, long Amount, long Before)
    {
        public Bucket In(long second) =>
            second == Second ? this : this with { Second = second, Amount = 0, Before = second == Second + 1 ? Amount : 0 };
    }
}
