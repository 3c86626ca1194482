using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Actions;

/// <summary>Remembers the latest dead-lettered and cancelled messages, because the cursor knows only that they are settled. Not thread-safe.</summary>
internal sealed class RecentOutcomes
{
    private const int MaxRuns = 2048;

    private Queue<(OffsetRange Range, JobState State)>? runs;

    public void Add(in MessageRun run, JobState state)
    {
        (runs ??= new()).Enqueue((new OffsetRange(run.First, run.End), state));
        if (runs.Count > MaxRuns)
        {
            runs.Dequeue();
        }
    }

    public (OffsetRange Range, JobState State)[] ToArray() => runs?.ToArray() ?? [];
}
