using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Simulation.Invariants;
using GoQueue.Simulation.Scenarios;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>Purges, resets, redrives, adds partitions and acts on recent jobs, all concurrently.</summary>
internal sealed class Operator(SwarmWorld world, Producer producer) : Actor(world, "operator")
{
    /// <summary>Frequent purges and forward resets would excuse most messages.</summary>
    private const int DiscardInterval = 8000;

    private string Topic => World.Topic.Name;

    public Task RunAsync()
    {
        World.Enlisted = Has(Feature.Purge) ? last => Process.Start(() => PurgeThroughAsync(last), "purge") : null;
        return TaskWaiting.AllAsync([
            RepeatAsync(Has(Feature.Purge), 3000, PurgeAsync),
            RepeatAsync(Has(Feature.Reset), 3000, ResetAsync),
            RepeatAsync(Has(Feature.Redrive), 2000, RedriveAsync),
            RepeatAsync(Has(Feature.Split), 3000 / World.Plan.Scale, SplitAsync),
            RepeatAsync(Has(Feature.Faults), 3000, MoveLeaderAsync),
            RepeatAsync(Has(Feature.JobAction), 500, () =>
                ActAsync(Random.Pick([JobAction.Retry, JobAction.Cancel, JobAction.DeadLetter]))
            ),
            RepeatAsync(Has(Feature.Shared), 600, () => ActAsync(JobAction.None)),
            RepeatAsync(Has(Feature.Shared) && Has(Feature.Unique) && !Has(Feature.Reset) && !Has(Feature.Redrive), 400, FindAsync),
        ]);
    }

    public async Task RedriveAsync()
    {
        string source = World.DeadLetterTopic;
        Call call = Ledger.Begin();
        Ledger.Redrives.Add(call);
        if (Has(Feature.Sqs))
        {
            object request = new { SourceArn = SqsClient.ArnOf(source) };
            Confirm(
                call,
                (await ChangeAsync(api => new SqsClient(api, Process.Time).CallAsync("StartMessageMoveTask", source, request))).IsOk
            );
        }
        else if (
            await CallAsync(api => api.Redrives.PlanAsync(source, new RedriveChoice(), "operator", static _ => true, default)) is
            { IsOk: true, Value: { Letters: > 0 } plan }
        )
        {
            // The plan reports the messages that it leaves because they were redriven too often.
            Confirm(call, (await ChangeAsync(api => api.Redrives.StartAsync(plan.Id, default))).IsOk && plan.TooOften == 0);
        }
    }

    private async Task RepeatAsync(bool isUsed, int maxMillis, Func<Task> action)
    {
        await PauseAsync(maxMillis);
        while (isUsed && IsWild)
        {
            await action();
            await PauseAsync(maxMillis);
        }
    }

    private string AnyGroup() => Random.Coin() ? Ledger.Main : Random.Pick(Ledger.Groups);

    /// <summary>Most machine faults miss the leader, or end before another node takes over.</summary>
    private async Task MoveLeaderAsync()
    {
        PartitionImage partition = Random.Pick(World.Topic.Partitions);
        NodeId to = Random.Pick(partition.Replicas);
        await World.Cluster.World.Network.CallAsync(
            Process,
            Random.Below(SimulatedCluster.Nodes),
            node => node.Cluster.TransferLeaderAsync(Topic, partition.Index.Value, to, isForced: false, default),
            TimeSpan.FromSeconds(1)
        );
    }

    private async Task SplitAsync()
    {
        int total = World.Topic.Partitions.Count + 1;
        if (
            total <= World.Plan.Partitions + 2
            && (await ChangeAsync(api => api.Topics.AddPartitionsAsync(Topic, total, null, default))).IsOk
        )
        {
            Ledger.Effects.Add((Feature.Split, World.Now));
        }
    }

    /// <summary>With faults, a plan limits what a purge with an unknown outcome excuses.</summary>
    private async Task PurgeAsync()
    {
        if (World.Now < World.NextDiscardAt)
        {
            return;
        }

        string? only = Random.Below(3) == 0 ? null : AnyGroup();
        PurgeRequest request = new(Topic, only is null ? null : World.NameOf(only), IsDryRun: true);
        Call call = Ledger.Begin();
        if (!(await CallAsync(api => api.Purges.PurgeAsync(request, default))).TryGet(out IReadOnlyList<PurgedPartition>? plan, out _))
        {
            return;
        }

        World.NextDiscardAt = World.Now + DiscardInterval;
        double? plannedAt = Has(Feature.Faults) || Has(Feature.Promotion) || Has(Feature.Restore) || Random.Coin() ? World.Now : null;
        Ledger.AddBulk(message =>
            from name in Ledger.Groups
            where (only ?? name) == name && message.Publish.Start <= (plannedAt ?? call.End)
            let mayHaveBecomeDue = plannedAt is not null && message.Due < call.End + Ledger.Skew && message.LocatedAt > call.Start
            select new Entry(name, Step.Purged, call)
            {
                IsDoubtful = !message.Publish.Precedes(call) || mayHaveBecomeDue || Allowance.KafkaReadsAll.If(only == Ledger.Kafka),
            }
        );
        Error error = (
            await ChangeAsync(api =>
                api.Purges.PurgeAsync(request with { IsDryRun = false, Planned = plannedAt is null ? null : plan }, default)
            )
        ).Error;
        Finish(call, error);
    }

    /// <summary>Purges the main group up to a message, and so a part of the messages of a transaction.</summary>
    private async Task PurgeThroughAsync(Message last)
    {
        if (!IsWild || last.Position is not (int partition, long offset))
        {
            return;
        }

        Call call = Ledger.Begin();
        Ledger.AddBulk(message =>
            message.Position is var position
            && message.Publish.Start <= call.Start
            && (position is null || (position.Value.Partition == partition && (position.Value.Offset <= offset || message.Due is not null)))
                ?
                [
                    new Entry(Ledger.Main, Step.Purged, call)
                    {
                        IsDoubtful = !(position?.Offset <= offset) || message.LocatedAt > call.Start,
                    },
                ]
                : []
        );
        PurgeRequest request = new(Topic, World.NameOf(Ledger.Main), IsDryRun: false)
        {
            Planned = [new(new(partition), new Offset(offset + 1), 0, 0)],
        };
        Finish(call, (await ChangeAsync(api => api.Purges.PurgeAsync(request, default))).Error);
    }

    private async Task ResetAsync()
    {
        string group = AnyGroup();
        bool rewinds = Random.Below(3) > 0 || World.Now < World.NextDiscardAt;
        World.NextDiscardAt += rewinds ? 0 : DiscardInterval;
        ResetOffsetsRequest request = new(
            World.NameOf(group),
            Topic,
            rewinds ? new ResetTarget.Earliest() : new ResetTarget.Latest(),
            IsDryRun: true
        );
        if (
            !(await CallAsync(api => api.Groups.ResetOffsetsAsync(request, default))).TryGet(out IReadOnlyList<PositionChange>? plan, out _)
        )
        {
            return;
        }

        Call call = Ledger.Begin();
        bool deletes = Has(Feature.WorkQueue) || Has(Feature.Retention);
        Dictionary<int, long> starts = [];
        OffsetSet[] released = [];
        Ledger.AddBulk(EntriesOf);
        Ledger.Resets.Add((group, call));
        Finish(
            call,
            (await ChangeAsync(api => api.Groups.ResetOffsetsAsync(request with { IsDryRun = false, Planned = plan }, default))).Error
        );
        if (!call.IsConfirmed)
        {
            await CallAsync(api => ResultOf(api.Groups.PauseAsync(request.Group, isPaused: false, default)));
        }

        // A deletion that was decided before the reset takes a moment to reach all replicas.
        await Task.Delay(TimeSpan.FromMilliseconds(600), Process.Time);
        foreach (PartitionIndex index in plan.Select(static change => change.Partition).Where(_ => deletes && !Has(Feature.Faults)))
        {
            starts[index.Value] = (await RetryAsync(api => api.Routes.OffsetsAsync(new(World.Topic.Id, index), default))).LogStart.Value;
        }

        ReleaseAudit? audit = World.Releases.GetValueOrDefault(World.Cluster);
        released = [.. plan.Select(change => audit?.ReleasedIn(new(World.Topic.Id, change.Partition)) ?? new())];

        bool IsReleased(Message message) =>
            message.Position is (int partition, long offset)
            && partition < released.Length
            && released[partition].Contains(new Offset(offset), out _);

        bool MayBeRemoved(Message message) =>
            IsReleased(message)
            || (deletes && message.Position is (int partition, long offset) && offset < starts.GetValueOrDefault(partition, long.MaxValue))
            || (
                Has(Feature.Compaction)
                && (!Ledger.Log.Contains(message) || Allowance.ReplicaCompaction.If(message.CompactedAt < Call.Never))
            );

        IEnumerable<Entry> EntriesOf(Message message)
        {
            bool? isBelow =
                message.Position is (int partition, long offset) && partition < plan.Count ? offset < plan[partition].To.Value : null;
            if (!rewinds && message.Earliest <= call.Start && isBelow is not false)
            {
                yield return new Entry(group, Step.Skipped, call)
                {
                    IsDoubtful = isBelow is null || Allowance.KafkaPosition.If(group == Ledger.Kafka),
                };
            }

            if (rewinds ? message.Publish.Start <= call.End : message.Earliest <= call.End && isBelow is not true)
            {
                yield return new Entry(group, Step.Replayed, call)
                {
                    IsDoubtful =
                        isBelow is not false || message.LocatedAt > call.Start || Allowance.DecidedDeletion.If(MayBeRemoved(message)),
                };
            }
        }
    }

    /// <summary>An id finds its latest job, unless a reset or a redrive has revived an earlier one.</summary>
    /// <remarks>
    /// A pending job takes precedence, so a run in progress is found after its successor has expired or was ended. After a failover, that
    /// run can wait for another attempt.
    /// </remarks>
    private async Task FindAsync()
    {
        if (producer.Handles.FindLast(static one => one.Message is { IsUnique: true, Publish.IsConfirmed: true }).Message is not { } latest)
        {
            return;
        }

        JobActionRequest request = new(World.NameOf(Ledger.Main), Topic, JobAction.None) { MessageIds = [latest.Key] };
        if (
            await CallAsync(api => api.Jobs.ApplyAsync(request, default)) is
            { IsOk: true, Value.Results: [{ Error.Code: ErrorCode.None, Job: var job }] }
        )
        {
            bool isOlder = Ledger.Messages.Exists(one =>
                one.Due is null && one.Position == (job.Partition.Partition.Value, job.Offset.Value) && one.Publish.Precedes(latest.Publish)
            );
            bool isStillPending =
                (job.State == JobState.Running || (Has(Feature.Faults) && job.State is >= JobState.Waiting and <= JobState.Throttled))
                && (
                    latest.Publish.Start + latest.Ttl <= World.Now
                    || latest.Entries.Exists(static one => one.Step is Step.Cancelled or Step.Rejected)
                );
            SimulationFailure.Unless(
                job.State != JobState.Unknown && (!isOlder || isStillPending),
                "W4",
                $"an id does not find its latest job: {job.State} at {job.Offset} for {latest}"
            );
        }
    }

    private async Task ActAsync(JobAction action)
    {
        if (producer.Handles.Count == 0)
        {
            return;
        }

        (Message message, PartitionIndex partition, Offset offset) = producer.Handles[
            ^(1 + Random.Below(Math.Min(8, producer.Handles.Count)))
        ];
        if (message.Position is (int moved, long due))
        {
            partition = new PartitionIndex(moved);
            offset = new Offset(due);
        }

        bool isLocated = message.Position is not null;
        Step step = action switch
        {
            JobAction.Retry => Step.Retried,
            JobAction.Cancel => Step.Cancelled,
            JobAction.DeadLetter => Step.Rejected,
            _ => Step.Reported,
        };
        Entry entry = new(Ledger.Main, step, Ledger.Begin()) { Text = $"{ReportRules.Mark}{message.Serial} by the operator" };
        JobActionRequest request = new(World.NameOf(Ledger.Main), Topic, action) { Positions = [(partition, offset)], Reason = entry.Text };
        message.Entries.AddRange(step == Step.Reported ? [] : [entry]);
        Result<JobResults> results = await ChangeAsync(api => api.Jobs.ApplyAsync(request, default));
        if (results is not { IsOk: true, Value.Results: [{ Error.Code: ErrorCode.None } result] })
        {
            Note(results.IsOk ? results.Value.Results[0].Error : results.Error);
            Finish(entry.Call, LastError);
            return;
        }

        // A node that forwards an action can retry it, and then finds nothing to change.
        Confirm(entry.Call, result.IsChanged || step == Step.Reported);
        entry.Call.IsRejected = !entry.Call.IsConfirmed && !Has(Feature.Faults);
        message.Effects.AddRange(result.IsChanged ? [(Feature.JobAction, World.Now)] : []);
        if (step == Step.Reported && isLocated && message.Publish.Precedes(entry.Call))
        {
            message.Entries.Add(entry with { State = $"{result.Job.State}", Text = result.Job.Result });
            string? value = result.Job.Message?.Value is { Length: > 0 } bytes ? Encoding.UTF8.GetString(bytes.Span) : null;
            SimulationFailure.Unless(
                value is null || value == $"{message.Serial}",
                "W4",
                $"a lookup returns another message: {value} for {message}"
            );
        }
    }
}
