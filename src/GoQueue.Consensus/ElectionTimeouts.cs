namespace GoQueue.Consensus;

/// <summary>
/// The election timeouts of one member. They grow from the configured values with the round-trip time and after repeated elections
/// (docs/adr/0089). They affect only when an election starts, never its safety. Thread-safe.
/// </summary>
/// <param name="random">Seeded by the host.</param>
internal sealed class ElectionTimeouts(RaftOptions options, Random random)
{
    public const int MaxFactor = 8;

    /// <summary>A failover with split votes can take this many terms on a fast network.</summary>
    private const int FreeTerms = 3;

    /// <summary>How long the backoff takes to forget one term.</summary>
    private static readonly TimeSpan TermLifetime = TimeSpan.FromSeconds(10);

    /// <summary>A follower of the builtin engine measures nothing, so a former leader must forget its estimate.</summary>
    private static readonly TimeSpan EstimateLifetime = TimeSpan.FromSeconds(15);

    private readonly Lock gate = new();
    private long roundTripTicks;
    private TimeSpan measuredAt;
    private TimeSpan advancedAt;
    private long? knownTerm;
    private double recentTerms;
    private double factor = 1;

    /// <summary>The ratio of the current timeouts to the configured ones.</summary>
    public double Factor => Volatile.Read(ref factor);

    public TimeSpan Min => options.ElectionTimeoutMin * Factor;

    public TimeSpan Max => options.ElectionTimeoutMax * Factor;

    /// <summary>
    /// How long a leader acts after the start of a confirmed round. That round and the next can each take two round trips. A lease that
    /// serves reads never grows, because the other members may use the configured timeout.
    /// </summary>
    public TimeSpan Lease => options.LeaseReads ? options.LeaseDuration : (options.LeaseDuration * Factor) + (RoundTrip * 4);

    public TimeSpan RoundTrip
    {
        get => new(Volatile.Read(ref roundTripTicks));
        private set => Volatile.Write(ref roundTripTicks, value.Ticks);
    }

    public TimeSpan Draw() => Draw(Min, Max);

    public TimeSpan Draw(TimeSpan from, TimeSpan to)
    {
        lock (gate)
        {
            return from + ((to - from) * random.NextDouble());
        }
    }

    /// <summary>Updates the moving average. The sample is capped, so that one pause of a process changes no timeout.</summary>
    public void RecordRoundTrip(TimeSpan sample)
    {
        lock (gate)
        {
            RoundTrip += ((sample < Max ? sample : Max) - RoundTrip) / 8;
            measuredAt = advancedAt;
        }
    }

    /// <summary>Recomputes the timeouts. Call it several times a second.</summary>
    public void Advance(long term, TimeSpan now)
    {
        lock (gate)
        {
            recentTerms = Math.Max(0, recentTerms - ((now - advancedAt) / TermLifetime));
            if (term > knownTerm)
            {
                recentTerms = Math.Min(recentTerms + 1, FreeTerms + Math.Log2(MaxFactor));
            }

            if (now - measuredAt > EstimateLifetime)
            {
                RoundTrip = TimeSpan.Zero;
            }

            (knownTerm, advancedAt) = (term, now);
            double backoff = 1 << (int)Math.Max(0, Math.Ceiling(recentTerms) - FreeTerms);
            Volatile.Write(ref factor, Math.Min(MaxFactor, Math.Max(backoff, RoundTrip * 3 / options.ElectionTimeoutMin)));
        }
    }
}
