using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm;

/// <summary>The settings of one run. Each has its own random stream, so that a run with fewer features keeps the other settings.</summary>
internal sealed class SwarmPlan(ulong seed, IReadOnlySet<Feature> features)
{
    private const int RatePeriod = 200;

    public IReadOnlySet<Feature> Features => features;

    public SwarmBug Bug { get; init; }

    /// <summary>Multiplies both the frequency of publishes and their size. The largest runs have ten times the messages of most runs.</summary>
    public int Scale =>
        Draw("scale", 64) switch
        {
            0 => 4,
            < 3 => 3,
            < 8 => 2,
            _ => 1,
        };

    public Promises Promises
    {
        get
        {
            GroupSettings group = Declare(GroupSettings.Empty, "");
            bool isLinear = Topic.RetryBackoffType == RetryBackoffType.Linear;
            int backoff = Millis("backoff");
            return new()
            {
                DeadLettersExpired = Topic.DeadLetterExpired is true,
                Retention = Has(Feature.Retention) && Topic.KeepUnsettled is not true ? Retention : null,
                Tombstones = Topic.DeleteRetentionMillis ?? 0,
                MaxAttempts = MaxAttempts,
                Backoff = failures =>
                    group.RetryScheduleMillis.Count > 0
                        ? backoff / 2
                        : 0.9 * (backoff / 4) * (isLinear ? failures : 1 << Math.Min(failures - 1, 5)),
                Rate = (double?)group.Rate?.Messages / RatePeriod,
                KeyRate = (double?)group.KeyRate?.Messages / RatePeriod,
                Concurrency = group.Concurrency,
                KeyConcurrency = group.KeyConcurrency,
            };
        }
    }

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
            RetryBackoffMillis = Backoff / 4,
            RetryBackoffType = Draw("growth", 2) == 0 ? RetryBackoffType.Linear : RetryBackoffType.Exponential,
            DeadLetterExpired = Has(Feature.Ttl) && Has(Feature.DeadLetter) && Draw("expired", 2) == 0,
            TimestampType = Has(Feature.Sqs) ? TimestampType.Append : TimestampType.Create,
            RetentionMillis = Has(Feature.Retention)
                ? Retention / (Bug == SwarmBug.ShortQueueRetention && Has(Feature.Sqs) ? 1000 : 1)
                : -1,
            KeepUnsettled = Has(Feature.WorkQueue) && Draw("keep", 4) > 0,
            DeleteSettledAfterMillis =
                Has(Feature.Release) && Draw("prompt", 2) == 0 ? 0
                : Has(Feature.WorkQueue) && (!Has(Feature.Retention) || Draw("keep", 4) < 2) ? Millis("settled") / 4
                : -1,
            ReleaseSettled = Has(Feature.Release) ? ReleaseSettled.Always : null,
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

    private int Retention => 1000 + Millis("retention");

    private int Backoff => Bug == SwarmBug.NoBackoff ? 0 : Millis("backoff");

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
            MaxAttempts = MaxAttempts + (Bug == SwarmBug.ExtraAttempt && Has(Feature.DeadLetter) ? 1 : 0),
            IsJobQueue = Has(Feature.Shared) && !Has(Feature.Sqs) && Draw("job queue", 4) == 0,
            RetryScheduleMillis = Draw("schedule", 2) == 0 ? [] : [Backoff / 2],
            DurableLeases = Has(Feature.Durable),
            Filter = Has(Feature.Filter) ? "key == null || !key.endsWith('7')" : null,
            Rate = limit == 0 ? new DeliveryRate(2 * Scale * Scale, RatePeriod) : null,
            Concurrency = limit == 1 ? 3 : null,
            KeyRate = limit == 2 ? new DeliveryRate(1, RatePeriod) : null,
            KeyConcurrency = limit == 3 ? 1 : null,
        };
    }

    private int Millis(string setting) => Millis(new SeededStream(seed, setting));
}
