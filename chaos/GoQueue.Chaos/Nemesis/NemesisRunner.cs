using System.Diagnostics;
using GoQueue.Chaos.Runs;
using GoQueue.Chaos.Schedules;
using GoQueue.Chaos.Workloads;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Injects, verifies and reverts the faults of a schedule, and records them in the history. Reports and restarts any node that exits while
/// no fault has reserved it.
/// </summary>
internal sealed class NemesisRunner(TestBed bed, WorkloadPlan plan, IHistoryRecorder recorder, Action<string> say)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Watch = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan WorkTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WorkTime = TimeSpan.FromSeconds(3);

    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly List<string> crashes = [];
    private readonly Dictionary<string, int> reportedCrashes = []; // last reported crashed process ID per node
    private int faults;

    /// <summary>Faults that took effect.</summary>
    public int TookEffect { get; private set; }

    /// <summary>Descriptions of unexpected node exits.</summary>
    public IReadOnlyList<string> Crashes
    {
        get
        {
            lock (crashes)
            {
                return [.. crashes];
            }
        }
    }

    /// <summary>
    /// Runs the schedule and returns once the last fault is reverted, even on cancellation. Without faults, it waits for
    /// <paramref name="length"/>. If recovery delays the schedule, no further window starts after <paramref name="length"/>.
    /// </summary>
    public async Task RunAsync(IReadOnlyList<Window> windows, TimeSpan length, CancellationToken cancellationToken)
    {
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bed.FoundDown = HandleCrash;
        Task watching = WatchAsync(over.Token);
        try
        {
            for (int i = 0; i < windows.Count && (i == 0 || clock.Elapsed < length); i++)
            {
                bed.IsDamageDue = windows[i].Faults.Any(static fault => fault.Kind.Scope == FaultScope.DamagedNode);
                await Task.WhenAll(windows[i].Faults.Select(fault => RunFaultAsync(fault, cancellationToken)));
                if (
                    windows[i].IsFollowedByRecovery
                    && i + 1 < windows.Count
                    && await Healing.WaitAsync(bed, cancellationToken) is { } wrong
                )
                {
                    say($"  NOT RECOVERED: {wrong}");
                    recorder.Record(
                        HistoryProcess.Harness,
                        EventType.Fail,
                        Operation.Phase,
                        new PhaseValue { Phase = RunPhase.Recovered },
                        wrong
                    );
                }

                if (windows[i].IsFollowedByWork && i + 1 < windows.Count)
                {
                    await WaitForWorkAsync(cancellationToken);
                }
            }

            if (windows.Count == 0)
            {
                await UntilAsync(length, cancellationToken);
            }
        }
        finally
        {
            await over.CancelAsync();
            await watching;
        }
    }

    /// <summary>
    /// Waits until every partition accepts writes, then lets the workload run briefly. The wait is bounded, because the checker reports a
    /// cluster that stays down.
    /// </summary>
    private async Task WaitForWorkAsync(CancellationToken cancellationToken)
    {
        TimeSpan until = clock.Elapsed + WorkTimeout;
        while (!await TakesMessagesAsync(cancellationToken))
        {
            if (clock.Elapsed > until)
            {
                return;
            }

            await Task.Delay(PollInterval, cancellationToken);
        }

        await Task.Delay(WorkTime, cancellationToken);
    }

    private async Task<bool> TakesMessagesAsync(CancellationToken cancellationToken) =>
        bed.Nodes.Select(resources => resources.Node).FirstOrDefault(node => node.Serves) is { } serving
        && await bed.Cluster.TryTopicAsync(serving, bed.Topic, cancellationToken) is { } topic
        && topic.Partitions.All(partition => partition.Leader is not null && 2 * partition.InSync.Count > partition.Replicas.Count);

    private async Task RunFaultAsync(PlannedFault planned, CancellationToken cancellationToken)
    {
        await UntilAsync(planned.From, cancellationToken);
        Fault fault = planned.Kind.Make(bed, new Random(planned.Seed));
        int number = Interlocked.Increment(ref faults);
        string? seenInstead = "the fault did not start";
        bool hasBegun = false;
        bool isSkipped = false;
        try
        {
            await fault.PrepareAsync(plan, recorder, cancellationToken);
            TimeSpan until = clock.Elapsed + planned.Length; // earlier windows may have overrun
            Record(planned, fault, number, FaultEdge.Making, null);
            await fault.BeginAsync(cancellationToken);
            hasBegun = true;
            if (planned.Kind.IsLasting)
            {
                until = clock.Elapsed + planned.Length; // the probes have just started, and filling a disk takes seconds
            }

            TimeSpan timeout = clock.Elapsed + fault.EffectTimeout;
            bool wasHidden = fault.IsHidden;
            seenInstead = await fault.VerifyEffectAsync(cancellationToken);
            while (seenInstead is not null && (clock.Elapsed < until || clock.Elapsed < timeout))
            {
                await Task.Delay(PollInterval, cancellationToken);
                wasHidden |= fault.IsHidden;
                seenInstead = await fault.VerifyEffectAsync(cancellationToken);
            }

            isSkipped = seenInstead is not null && wasHidden;
            Record(planned, fault, number, FaultEdge.Begin, seenInstead, isSkipped);
            await UntilAsync(until, cancellationToken);
        }
        catch (NoFaultTargetException nothing)
        {
            seenInstead = nothing.Message;
            isSkipped = true;
            Record(planned, fault, number, FaultEdge.Begin, seenInstead, isSkipped);
            hasBegun = true; // its end belongs into the history too
        }
        catch (Exception failure) when (IsOfHarness(failure))
        {
            say($"  {planned.Kind.Name}: {failure.Message}");
            seenInstead = failure.Message;
            if (!hasBegun)
            {
                Record(planned, fault, number, FaultEdge.Begin, seenInstead);
                hasBegun = true; // as above
            }
        }
        finally
        {
            await EndAsync(planned, fault, number, hasBegun);
        }

        if (seenInstead is null)
        {
            TookEffect++;
        }
    }

    /// <summary>Reverts a fault, even if the run is being interrupted.</summary>
    private async Task EndAsync(PlannedFault planned, Fault fault, int number, bool hasBegun)
    {
        string? problem = null;
        try
        {
            await fault.EndAsync(CancellationToken.None);
        }
        catch (Exception failure) when (IsOfHarness(failure))
        {
            problem = failure.Message;
            say($"  end of {planned.Kind.Name}: {failure.Message}");
            bed.Note($"end of {planned.Kind.Name}: {failure.Message}");
        }

        if (hasBegun)
        {
            Record(planned, fault, number, FaultEdge.End, problem);
        }
    }

    private void Record(PlannedFault planned, Fault fault, int number, FaultEdge edge, string? seenInstead, bool isSkipped = false)
    {
        NemesisValue value = new()
        {
            Fault = planned.Kind.Name,
            Number = number,
            Edge = edge,
            Targets = [fault.Target],
            TookEffect = seenInstead is null,
            IsSkipped = isSkipped,
            Proof = seenInstead,
        };
        recorder.Observe(Operation.Nemesis, value);
        if (edge == FaultEdge.Begin)
        {
            string outcome =
                seenInstead is null ? ""
                : isSkipped ? $": not possible now ({seenInstead})"
                : $": NO EFFECT ({seenInstead})";
            say(
                $"  {clock.Elapsed.TotalSeconds, 6:0.0} s  {planned.Kind.Name} {fault.Target}, {planned.Length.TotalSeconds:0.0} s{outcome}"
            );
            if (isSkipped)
            {
                bed.Note($"{planned.Kind.Name} was not possible {clock.Elapsed.TotalSeconds:0} s after the start: {seenInstead}");
            }
        }
    }

    /// <summary>Returns whether an exception is expected when concurrent faults remove processes and files.</summary>
    private static bool IsOfHarness(Exception failure) =>
        failure is HarnessException or IOException or UnauthorizedAccessException or InvalidOperationException;

    private async Task UntilAsync(TimeSpan at, CancellationToken cancellationToken)
    {
        TimeSpan left = at - clock.Elapsed;
        if (left > TimeSpan.Zero)
        {
            await Task.Delay(left, cancellationToken);
        }
    }

    /// <summary>Reports a crash once per process and restarts the node.</summary>
    private void HandleCrash(Node node)
    {
        string what = $"{node.Id} (process {node.ProcessId}) exited unexpectedly {clock.Elapsed.TotalSeconds:0.0} s after the start";
        lock (crashes)
        {
            if (reportedCrashes.GetValueOrDefault(node.Id) == node.ProcessId)
            {
                return;
            }

            reportedCrashes[node.Id] = node.ProcessId;
            crashes.Add(what);
        }

        say($"  {what}");
        node.Launch();
    }

    private async Task WatchAsync(CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            foreach (
                TestNodeResources resources in bed.Nodes.Where(testNodeResources =>
                    !testNodeResources.Node.IsRunning && !bed.IsTaken(testNodeResources.Node.Id)
                )
            )
            {
                int process = resources.Node.ProcessId;
                // Check again: a fault may have just released and restarted the node.
                await Task.Delay(Watch, CancellationToken.None);
                if (resources.Node.IsRunning || bed.IsTaken(resources.Node.Id) || resources.Node.ProcessId != process)
                {
                    continue;
                }

                HandleCrash(resources.Node);
            }

            await Task.Delay(Watch, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
