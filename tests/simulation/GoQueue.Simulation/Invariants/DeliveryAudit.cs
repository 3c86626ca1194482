using GoQueue.Broker;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Invariants;

/// <summary>Checks that a leader keeps each scanned, unsettled message exactly once: leased, waiting, parked, in a lane or in transition.</summary>
internal sealed class DeliveryAudit(IReadOnlyList<SimulatedHost> hosts, int stepsPerAudit = 16)
{
    private long steps;

    public void AfterStep()
    {
        foreach (SimulatedHost host in ++steps % stepsPerAudit == 0 ? hosts : [])
        {
            if (host is { IsUp: true, Program: ClusterBroker { Broker: { } broker } })
            {
                Check(broker);
                IndexAudit.Check(broker);
            }
        }
    }

    private static void Check(BrokerNode broker)
    {
        foreach (PartitionLoop partition in broker.Replicas)
        {
            foreach ((GroupId group, GroupCursor cursor) in partition.State.Cursors.All)
            {
                // A running poll holds the messages that it is reading.
                if (
                    broker.Services.Leader.Deliveries.Find(partition.Partition, group) is { IsPolling: false, Before.Count: 0 } delivery
                    && delivery.Leadership == partition.LeadingEpoch
                    && !delivery.State.Transitions.IsClosed
                )
                {
                    lock (delivery.State.Gate)
                    {
                        Check(partition, cursor, delivery);
                    }
                }
            }
        }
    }

    private static void Check(PartitionLoop partition, GroupCursor cursor, GroupDelivery delivery)
    {
        DeliveryState state = delivery.State;
        ILookup<long, string> holders = Label("leased", state.Leases.Leased())
            .Concat(Label("waiting", state.Leases.Waiting().Select(static run => run.Range)))
            .Concat(Label("parked", state.Leases.Keys?.AllParked() ?? []))
            .Concat(Label("in a lane", state.Lanes?.Queued.Select(static found => found.Run.Range) ?? []))
            .Concat(Label("rejected", state.Leases.Rejected()))
            .Concat(
                state
                    .Transitions.Find(ChangeKinds.All, static one => one.HoldsMessages)
                    .SelectMany(static one => Label($"{one.Kind}", one.Ranges()))
            )
            .ToLookup(static one => one.Message, static one => one.Holder);
        CursorPart cursors = partition.State.Cursors;
        Offset end = partition.StableEnd;
        for (Offset message = partition.LogStart; (message = cursors.FirstUnsettled(cursor, message, end)) < end; message = message.Next)
        {
            int stale =
                (state.Marks?.Superseded.CountOf(message) ?? 0)
                + (state.Marks?.Rejected.Contains(message, out bool isPending) is true && isPending ? 1 : 0);
            int count = holders[message.Value].Count() - stale;
            count -= count > 1 && state.Marks?.Places.Overlaps(message, message.Next) is true ? 1 : 0; // a poll discards the scanned entry
            bool mayBeAbsent = message >= state.Leases.Next || cursors.IsApproximate(message) || state.Settlements.MayHaveSkipped(message);
            SimulationFailure.Unless(
                count == 1 || (count == 0 && mayBeAbsent),
                count > 1 ? "Q5" : "Q8",
                $"the leader of {partition.Partition} keeps message {message} {count} times: {string.Join(", ", holders[message.Value])}"
            );
        }
    }

    private static IEnumerable<(long Message, string Holder)> Label(string holder, IEnumerable<OffsetRange> ranges) =>
        ranges.SelectMany(static range => Enumerable.Range(0, (int)range.Count), (range, i) => (range.First.Value + i, holder));
}
