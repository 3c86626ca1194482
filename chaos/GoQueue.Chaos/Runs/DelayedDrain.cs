using System.Diagnostics;
using System.Text.Json;
using GoQueue.Chaos.Nemesis;
using GoQueue.Chaos.Workloads;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Runs;

/// <summary>Waits at the end of a run for all delayed messages, which are due within seconds, and records any that remain.</summary>
internal sealed class DelayedDrain(TestBed bed, WorkloadPlan plan, IHistoryRecorder recorder)
{
    private const int MaxListed = 10_000;
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(200);

    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (!plan.Chosen.Contains("delay"))
        {
            return;
        }

        long began = Stopwatch.GetTimestamp();
        NodeRestResponse left;
        do
        {
            await Task.Delay(Between, cancellationToken);
            left = await bed.Cluster.Rest.GetAsync(
                bed.Cluster.Serving(),
                $"/v1/topics/{plan.Topic}/delayed?limit={MaxListed}",
                cancellationToken
            );
        } while ((!left.IsOk || left.Body.GetProperty("count").GetInt64() > 0) && Stopwatch.GetElapsedTime(began) < Bound);

        if (!left.IsOk)
        {
            bed.Note($"cannot list the pending delayed messages: {left}");
            return;
        }

        HistoryRecord[] pending = [.. left.Body.GetProperty("messages").EnumerateArray().Select(RestPage.ReadMessage)];
        if (pending.Length > 0)
        {
            bed.Note($"{pending.Length} delayed messages are left after {Bound.TotalSeconds:0} s");
        }

        recorder.Observe(
            Operation.DelayedState,
            new DelayedStateValue { Topic = plan.Topic, Pending = [.. pending.Select(static record => record.Message).OfType<MessageId>()] }
        );
    }
}
