using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm;

/// <summary>The settings of one run. Each has its own random stream, so that a run with fewer features keeps the other settings.</summary>
internal sealed class SwarmPlan(ulong seed, IReadOnlySet<Feature> features)
{
    public IReadOnlySet<Feature> Features => features;

    public int Partitions => Suffix.Length > 0 ? 1 : 1 + Draw("partitions", 2);

    public string Suffix => Has(Feature.Sqs) && Has(Feature.KeyOrder) ? ".fifo" : "";

    public GroupType Type => Has(Feature.Exclusive) ? GroupType.Exclusive : GroupType.Shared;

    public TimeSpan Session => TimeSpan.FromMilliseconds(Math.Max(1000, Millis("session")));

    public int MaxAttempts => Has(Feature.DeadLetter) ? 1 + Draw("attempts", 3) : 1000;

    public TopicSettingsPatch Topic =>
        field ??= new()
        {
            SegmentBytes = 1 << 20, // the virtual disk holds each spare segment in memory
            ReplicationFactor = 3,
            MaxAttempts = 1000,
            RetryBackoffMillis = Millis("backoff") / 4,
            RetryBackoffType = Draw("growth", 2) == 0 ? RetryBackoffType.Linear : RetryBackoffType.Exponential,
            DeadLetterExpired = Has(Feature.Ttl) && Has(Feature.DeadLetter) && Draw("expired", 2) == 0,
            TimestampType = Has(Feature.Sqs) ? TimestampType.Append : TimestampType.Create,
            RetentionMillis = Has(Feature.Retention) ? 1000 + Millis("retention") : -1,
            KeepUnsettled = Has(Feature.WorkQueue) && Draw("keep", 4) > 0,
            DeleteSettledAfterMillis =
                Has(Feature.WorkQueue) && (!Has(Feature.Retention) || Draw("keep", 4) < 2) ? Millis("settled") / 4 : -1,
            CleanupPolicy =
                !Has(Feature.Compaction) ? CleanupPolicy.Delete
                : Has(Feature.Retention) || Has(Feature.WorkQueue) ? CleanupPolicy.CompactDelete
                : CleanupPolicy.Compact,
            MinCleanableDirtyRatio = Has(Feature.Compaction) ? Draw("dirty", 2) / 2.0 : null,
            MinCompactionLagMillis = Has(Feature.Compaction) ? Millis("lag") / 2 : null,
            DeleteRetentionMillis = Has(Feature.Compaction) ? Millis("tombstones") : null,
            JobHistoryMillis = Has(Feature.Unique) ? 86_400_000 : null,
            PriorityUnit = Has(Feature.Priority) && Draw("unit", 2) == 0 ? PriorityUnit.Messages : null,
            Tiered = Has(Feature.Tiering),
            LocalRetentionMillis = Has(Feature.Tiering) ? 0 : null,
        };

    /// <summary>All durations come from this range, so that each can outlast the others.</summary>
    public static int Millis(SeededStream random) => (100 + random.Below(100)) << random.Below(5);

    public bool Has(Feature feature) => features.Contains(feature);

    public int Draw(string setting, int bound) => new SeededStream(seed, setting).Below(bound);

    /// <summary>Returns the settings of the main group.</summary>
    public GroupSettings Declare(GroupSettings stored, string topic)
    {
        int limit =
            !Has(Feature.Limits) ? -1
            : Has(Feature.Exclusive) ? 0
            : Draw("limit", 4);
        return stored with
        {
            Topics = [topic],
            MaxAttempts = MaxAttempts,
            RetryScheduleMillis = Draw("schedule", 2) == 0 ? [] : [Millis("backoff") / 2],
            DurableLeases = Has(Feature.Durable),
            Filter = Has(Feature.Filter) ? "key == null || !key.endsWith('7')" : null,
            Rate = limit == 0 ? new DeliveryRate(3, 200) : null,
            Concurrency = limit == 1 ? 3 : null,
            KeyRate = limit == 2 ? new DeliveryRate(1, 200) : null,
            KeyConcurrency = limit == 3 ? 1 : null,
        };
    }

    private int Millis(string setting) => Millis(new SeededStream(seed, setting));
}
