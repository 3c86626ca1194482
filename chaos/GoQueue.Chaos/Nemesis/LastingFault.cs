using GoQueue.Chaos.Networks;
using GoQueue.Chaos.Runs;
using GoQueue.Chaos.Workloads;
using GoQueue.Chaos.Workloads.Probes;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Nemesis;

/// <summary>The role of the node that a lasting fault hits.</summary>
internal enum Victim
{
    /// <summary>The controller or a partition leader, chosen at random.</summary>
    Any,

    /// <summary>A partition leader that is not the controller.</summary>
    Leader,

    Controller,
}

/// <summary>Keeps another fault in place, and meanwhile probes whether the remaining nodes serve their partitions.</summary>
/// <param name="broken">
/// Returns the links that the fault makes unusable. Its argument starts with the victim, followed by the controller if that is another node.
/// </param>
/// <param name="make">Creates the fault, given those links.</param>
internal sealed class LastingFault(
    TestBed bed,
    Random random,
    Victim victim,
    Func<IReadOnlyList<string>, IEnumerable<DirectedLink>> broken,
    Func<IReadOnlyList<DirectedLink>, Fault> make
) : Fault
{
    private Fault? fault;
    private Prober? prober;

    public required string Name { get; init; }

    /// <summary>Whether the victim stays within the supported limits, so that it keeps working and health need not name it.</summary>
    public bool IsTolerated { get; init; }

    public override async Task PrepareAsync(WorkloadPlan plan, IHistoryRecorder recorder, CancellationToken cancellationToken)
    {
        if (await Healing.WaitAsync(bed, cancellationToken) is { } wrong)
        {
            throw new HarnessException($"the cluster is not healthy before the fault: {wrong}");
        }

        IReadOnlyList<ProbedTopic> topics = await ProbedTopic.PrepareAsync(bed.Cluster, plan, cancellationToken);
        Node controller = await bed.Cluster.ControllerAsync(cancellationToken);
        NodeRestResponse quorum = await bed.Cluster.Rest.GetAsync(controller, "/v1/admin/quorum", cancellationToken);
        string[] voters =
        [
            .. quorum
                .Body.GetProperty("members")
                .EnumerateArray()
                .Where(static member => member.GetProperty("role").ValueEquals("voter"))
                .Select(static member => member.GetProperty("node").GetString()!),
        ];
        string[] nodes = [.. bed.Nodes.Select(static resources => resources.Node.Id)];
        string[] order = Order(nodes, controller.Id, await bed.Cluster.TopicAsync(bed.Topic, cancellationToken));
        DirectedLink[] links = [.. broken(order)];
        fault = make(links);
        fault.Aim = order;
        LastingValue lasting = new()
        {
            Fault = Name,
            Nodes = IsTolerated ? order[1..] : nodes,
            Cores = Cores.Of(nodes, voters, links),
        };
        prober = new Prober(bed.Cluster, plan.Interface, topics, lasting, recorder);
    }

    public override async Task BeginAsync(CancellationToken cancellationToken)
    {
        await fault!.BeginAsync(cancellationToken);
        Target = fault.Target;
        prober!.Start();
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) => fault!.VerifyEffectAsync(cancellationToken);

    public override async Task EndAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (prober is not null)
            {
                await prober.DisposeAsync(); // first, so that no attempt succeeds because the fault has ended
            }
        }
        finally
        {
            await (fault?.EndAsync(cancellationToken) ?? Task.CompletedTask);
        }
    }

    /// <summary>Prefers a leader of the topic under load as the victim, so that the history shows whether a handover loses messages.</summary>
    private string[] Order(string[] nodes, string controller, TopicView topic)
    {
        string[] others = [.. nodes.Where(node => node != controller)];
        random.Shuffle(others);
        others = [.. others.OrderByDescending(node => topic.Partitions.Any(partition => partition.Leader == node))];
        bool hitsController = victim == Victim.Controller || (victim == Victim.Any && random.Next(2) == 0);
        return hitsController ? [controller, .. others] : [others[0], controller, .. others[1..]];
    }
}
