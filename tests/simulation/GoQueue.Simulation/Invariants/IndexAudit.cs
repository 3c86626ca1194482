using GoQueue.Broker;
using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Invariants;

/// <summary>Compares each index that replaces a scan with that scan. A missing entry would lose jobs or delay work.</summary>
internal static class IndexAudit
{
    public static void Check(BrokerNode node)
    {
        MetadataImage image = node.Api.Metadata.Image;
        foreach (string topic in image.Topics.Select(static one => one.Name))
        {
            Same("subscribers", image.SubscribersOf(topic), group => group.Declares(topic) || group.Members.Any(one => one.Reads(topic)));
            Same("dead-letter topics", image.GroupsDeadLetteringTo(topic), group => group.Settings?.DeadLetterTopic == topic);
        }

        Same("groups without topics", image.GroupsWithoutTopics, static group => group.Settings is not { Topics.Count: > 0 });
        Require(
            "offline topics",
            image
                .OfflineTopics.ToHashSet()
                .SetEquals(image.Topics.Where(static topic => topic.Partitions.Any(static one => one.Leader is null)))
        );
        PartitionImage[] partitions = [.. image.Topics.SelectMany(static topic => topic.Partitions)];
        foreach (NodeId broker in image.Brokers.Select(static one => one.Node))
        {
            (int, int) load = (partitions.Count(one => one.Target.Contains(broker)), partitions.Count(one => one.Target[0] == broker));
            Require("broker loads", image.Registry.Totals.Loads.GetValueOrDefault(broker) == load);
        }

        foreach (PartitionLoop loop in node.Replicas)
        {
            Require("cursors", loop.State.Cursors.All.All(one => node.Partitions.Cursors.TopicsOf(one.Key).Contains(loop.Partition.Topic)));
            Require("held partitions", !SweepConditions.IsHeld(loop) || node.Partitions.Held.InOrder().Contains(loop));
        }

        Require("awake deliveries", node.Services.Leader.Deliveries.Overlooked == 0);
        Require("waiting groups", node.Services.Leader.Dispatch.Overlooked == 0);

        void Same(string index, IEnumerable<GroupImage> found, Func<GroupImage, bool> scan) =>
            Require(index, found.SequenceEqual(image.Groups.Where(scan)));
    }

    private static void Require(string index, bool agrees)
    {
        if (!agrees)
        {
            throw new InvariantViolationException($"the index of {index} differs from a full scan");
        }
    }
}
