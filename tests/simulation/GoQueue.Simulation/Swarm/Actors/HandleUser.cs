using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>Uses the handles of unique jobs whose ids are reused, discards their dead letters, and adds a group that never polls.</summary>
internal sealed class HandleUser(SwarmWorld world, Producer producer) : Actor(world, "handles")
{
    private const int RecentJobs = 30;

    public Task RunAsync() =>
        Has(Feature.Unique) && Has(Feature.Shared) ? TaskWaiting.AllAsync([UseHandlesAsync(), AddLateGroupAsync()]) : Task.CompletedTask;

    private static long RunOf(Message message) => UniqueJob.ParseRunId(UniqueJob.RunIdOf($"{message.Serial}", message.Key));

    private async Task UseHandlesAsync()
    {
        while (IsWild)
        {
            await PauseAsync(100);
            List<(Message Message, PartitionIndex Partition, Offset Offset)> jobs =
            [
                .. producer.Handles.Where(static one => one.Message.IsUnique).TakeLast(RecentJobs),
            ];
            if (jobs.Count > 0)
            {
                await UseAsync(Random.Pick(jobs));
            }
        }
    }

    /// <summary>A dry run finds its jobs as a cancellation does.</summary>
    private async Task UseAsync((Message Message, PartitionIndex Partition, Offset Offset) handle)
    {
        Message message = handle.Message;
        long run = RunOf(message);
        bool isLookup = Random.Coin();
        int address = Random.Below(3);
        JobActionRequest request = new(World.NameOf(Ledger.Main), World.Topic.Name, isLookup ? JobAction.None : JobAction.Cancel)
        {
            MessageIds = [message.Key],
            Origin = address == 0 ? null : (handle.Partition, handle.Offset),
            RunId = address == 1 ? 0 : run,
            DeadLetterTopic = isLookup ? World.DeadLetterTopic : null,
            IsDryRun = !isLookup,
        };
        Result<JobResults> found = await CallAsync(api => World.Fault.Around(api.Jobs).ApplyAsync(request, default));
        foreach (JobResult result in found.IsOk ? found.Value.Results.Where(static one => one.Error.Code == ErrorCode.None) : [])
        {
            SimulationFailure.Unless(result.Job.RunId == run, "W4", $"a handle does not reach its own run: {result.Job}\n  for {message}");
            SimulationFailure.Unless(
                result.Job.ReplacedBy == 0 || Ledger.Messages.Exists(one => one.MayReplace(message) && RunOf(one) == result.Job.ReplacedBy),
                "W4",
                $"a handle does not lead to a successor: {result.Job}\n  for {message}"
            );
            if (result.Job.DeadLetter is { } copy && Has(Feature.Redrive) && !Has(Feature.Sqs))
            {
                await DiscardAsync(new DeadLetterPosition(copy.Partition.Partition.Value, copy.Offset.Value));
            }
        }
    }

    private async Task DiscardAsync(DeadLetterPosition deadLetter)
    {
        RedriveChoice choice = new() { IsDiscard = true, Letters = [deadLetter] };
        if (
            await CallAsync(api => api.Redrives.PlanAsync(World.DeadLetterTopic, choice, "handles", static _ => true, default)) is
            { IsOk: true, Value: { Letters: > 0 } plan }
        )
        {
            Ledger.Discards.Add($"{World.DeadLetterTopic}/{deadLetter.Partition}/{deadLetter.Offset}");
            await ChangeAsync(api => api.Redrives.StartAsync(plan.Id, default));
        }
    }

    /// <summary>A work queue would keep its messages for the group.</summary>
    private async Task AddLateGroupAsync()
    {
        await PauseAsync(8000);
        if (!IsWild || Has(Feature.WorkQueue) || World.IsUpgrading)
        {
            return;
        }

        bool isObserver = Random.Coin();
        Ledger.LateGroupCreated = Math.Min(Ledger.LateGroupCreated, World.Now - Ledger.Skew);
        if (!isObserver)
        {
            Ledger.LateGroupSince = Math.Min(
                Ledger.LateGroupSince,
                Allowance.FormerObserver.If(Ledger.LateGroupCreated < World.Now) ? Ledger.LateGroupCreated : World.Now
            );
        }

        DeclareGroupRequest request = new(Ledger.Late, DeclareMode.CreateOrUpdate, stored =>
            stored with
            {
                Topics = [World.Topic.Name],
                IsObserver = isObserver,
            }
        );
        await ChangeAsync(api => api.GroupAdmin.DeclareAsync(request, default));
    }
}
