using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Swarm.Ledgers;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>Records the deliveries and settlements of one group, for the consumers of all protocols.</summary>
internal abstract class Consumer(SwarmWorld world, string name, string group) : Actor(world, name)
{
    protected string Group => group;

    public abstract Task RunAsync();

    protected static List<(SeenRecord Record, Receipt Receipt, int Attempt)> Read(PollResult result) =>
        [
            .. from polled in result.Partitions
            let records = Read(polled.Partition, polled.Slices)
            from lease in polled.Leases
            from i in Enumerable.Range(0, lease.Count)
            select (
                records.First(one => one.Offset == lease.First.Value + i),
                new Receipt(polled.Partition, lease.First + i, 1, lease.Delivery),
                lease.Attempt
            ),
        ];

    /// <param name="effects">The features that a delivery uses.</param>
    protected Message Deliver(SeenRecord record, Call poll, string consumer, int leaseMillis, int attempt, params Feature[] effects)
    {
        Message message = Ledger.Locate(record);
        message.Entries.Add(
            new Entry(group, Step.Delivered, poll)
            {
                Text = consumer,
                Until = poll.Start + leaseMillis,
                Attempt = attempt,
            }
        );
        message.Effects.AddRange(effects.Select(feature => (feature, World.Now)));
        if (Has(Feature.Tiering) && IsEvicted(record))
        {
            message.Effects.Add((Feature.Tiering, World.Now));
        }

        return message;
    }

    /// <summary>States that the application has done its work.</summary>
    protected void Complete(Message message) =>
        message.Entries.Add(new Entry(group, Step.Processed, new Call(World.Now) { End = World.Now }));

    /// <summary>Takes about as long as a lease, a session or a retention period, now and then.</summary>
    protected Task WorkAsync() =>
        PauseAsync(
            !IsWild ? 1
            : Random.Below(12) == 0 ? SwarmPlan.Millis(Random)
            : 30
        );

    /// <summary>Only the coverage looks into the brokers.</summary>
    private bool IsEvicted(SeenRecord record) =>
        World.Cluster.Hosts.Exists(host =>
            host.Program is ClusterBroker { Broker: { } broker }
            && broker.Api.Tiering.Describe(new(World.Topic.Id, new PartitionIndex(record.Partition))) is { IsOk: true } status
            && status.Value.LocalStart.Value > record.Offset
        );
}
