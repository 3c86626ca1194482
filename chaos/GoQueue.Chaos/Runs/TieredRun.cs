using GoQueue.Chaos.Nemesis;
using GoQueue.Chaos.Workloads;
using GoQueue.Harness;

namespace GoQueue.Chaos.Runs;

/// <summary>The settings of a run with <c>--tiered</c>. All nodes share a directory store that is outside their disks.</summary>
internal static class TieredRun
{
    public static string[] NodeArguments(string store) =>
        ["--set", $"tiering.url={store}", "--set", "tiering.interval=2s", "--set", "tiering.delete-delay=5s"];

    public static IReadOnlyDictionary<string, object> TopicSettings(WorkloadPlan plan) =>
        plan.IsTiered ? new Dictionary<string, object>(plan.Settings) { ["tiered"] = true, ["localRetentionMs"] = 0 } : plan.Settings;

    /// <summary>Adds the extent of eviction to the trial's notes.</summary>
    /// <exception cref="HarnessException">Nothing was evicted, so the trial did not test tiering.</exception>
    public static void Report(TestBed bed, IReadOnlyList<FinalReads> topics)
    {
        long evicted = topics.Sum(static topic => topic.EvictedBatches);
        if (evicted == 0)
        {
            throw new HarnessException("no segment was evicted, so the trial did not test tiered storage; increase --seconds");
        }

        bed.Note($"tiered storage: the replicas had evicted {evicted:N0} of their {topics.Sum(static topic => topic.Batches):N0} batches");
    }
}
