using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>What an operator does during a fault. These cases move leaders, so they run after the others.</summary>
internal static class ClusterCases
{
    private const string Name = Probe.TopicPrefix + "moved";

    public static async Task RunAsync(Probe probe, NodeId[] core)
    {
        await probe.MustAsync(api => api.Cluster.AlterSettingsAsync(null, [new("probe", "1")], default));
        await probe.MustAsync(api => api.Cluster.ClearDataLossAsync(null, default));
        await probe.CallAsync(api => api.Cluster.AlterAccessAsync(new([new AccessChange.RemoveRule(1)], MayLeaveNoAdmin: true), default));
        await probe.CallAsync(api => api.Cluster.PromoteAsync(core[0], default));

        TopicImage topic = await probe.MustAsync(api =>
            api.Topics.CreateAsync(new(Name, 1, new() { ReplicationFactor = 2 }) { Assignment = [NodeList.From(core[..2])] }, default)
        );
        await probe.PublishAsync(Probe.All(topic)[0]);
        await probe.MustAsync(api => api.Cluster.TransferLeaderAsync(Name, 0, core[1], isForced: false, default));
        await probe.PublishAsync(Probe.All(topic)[0]);
        await probe.MustAsync(api => api.Cluster.TransferToPreferredAsync(default));

        await probe.MustAsync(api => api.Cluster.SetReassignmentRateAsync(0, default));
        WantedReplicas move = new(Name, 0, NodeList.From(core[^2..]));
        ReassignmentProgress started = await probe.MustAsync(api => api.Cluster.StartReassignmentAsync([move], null, default));
        await probe.CallAsync(api => api.CatchUps.QueryLeadersAsync(started, default));

        // The reassignment may complete concurrently, and a drain needs a spare node.
        await probe.CallAsync(api => api.Cluster.CancelReassignmentAsync([Name], default));
        await probe.CallAsync(api => api.Cluster.DrainAsync(core[^1], default));
        await probe.MustAsync(api => api.Cluster.UndrainAsync(core[^1], default));
    }
}
