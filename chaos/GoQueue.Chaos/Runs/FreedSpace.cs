using System.Diagnostics;
using GoQueue.Chaos.Nemesis;
using GoQueue.Chaos.Workloads;
using GoQueue.Chaos.Workloads.Groups;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Runs;

/// <summary>Checks that each replica of the workload <c>space</c> is within twice its size limit while the held jobs are pending.</summary>
internal static class FreedSpace
{
    private const int MaxMessages = 2 * SpaceClients.LimitBytes / SpaceClients.MessageBytes;

    /// <summary>Longer than <c>maintenance.interval</c>.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(45);

    public static async Task CheckAsync(TestBed bed, WorkloadPlan plan, IHistoryRecorder recorder, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        while (plan.Chosen.Count > 0)
        {
            FinalReads reads = new(bed, plan, recorder);
            string? unread = await reads.ReadAsync(cancellationToken);
            string sizes = string.Join(
                ", ",
                reads.Sizes.Select(static one => $"{one.Node} stores {one.Messages:N0} messages in {one.Offsets:N0} offsets")
            );
            if (unread is null && reads.Sizes.All(static one => one.Messages <= MaxMessages))
            {
                bed.Note($"{plan.Topic}: {sizes}");
                return;
            }

            if (Stopwatch.GetElapsedTime(began) > Bound)
            {
                bed.ReportViolation($"{plan.Topic} has not freed its settled messages: {unread ?? sizes}");
                return;
            }

            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        }
    }
}
