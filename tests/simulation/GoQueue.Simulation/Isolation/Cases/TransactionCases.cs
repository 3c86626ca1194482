using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>Transactions, of which one was open in every partition when the faults began.</summary>
internal sealed class TransactionCases : ITopicCases
{
    private TransactionReference spanning;

    public async Task PrepareAsync(Probe probe, TopicImage topic)
    {
        spanning = await BeginAsync(probe, "spanning");
        foreach (TopicPartition partition in Probe.All(topic))
        {
            await probe.PublishAsync(partition, transaction: spanning.Producer);
        }
    }

    public async Task RunAsync(Probe probe, TopicImage topic)
    {
        // The servable partitions learn the outcome although the others cannot.
        await probe.MustAsync(api => api.Transactions.EndAsync(spanning, isCommit: true, default));
        TopicPartition[] servable = probe.Servable(topic);
        foreach (TopicPartition partition in servable)
        {
            PartitionOffsets offsets = await probe.MustAsync(api => api.Routes.OffsetsAsync(partition, default));
            SimulationFailure.Unless(offsets.LastStable > Offset.Zero, "A3", $"partition {partition.Partition} hides a committed message");
        }

        TransactionReference open = await BeginAsync(probe, "new");
        await probe.MustAsync(api => api.Transactions.CheckAsync(open, default));
        await probe.MustAsync(api => api.Transactions.HeartbeatAsync(open.Producer, default));
        if (servable.Length > 0)
        {
            await probe.MustAsync(api => api.Transactions.RegisterAsync(open, servable, default));
            await probe.PublishAsync(servable[^1], transaction: open.Producer);
        }

        List<Receipt?> leases = await QueueCases.LeaseAsync(probe, "pipeline", topic);
        await QueueCases.SettleAsync(probe, new("pipeline", Settlement.Acknowledge, leases) { Transaction = open.Producer });
        await probe.MustAsync(api => api.Transactions.EndAsync(open, isCommit: true, default));
        await BeginAsync(probe, "new");
        await probe.MustAsync(api => api.Transactions.ListAsync(default));
        await probe.MustAsync(api => api.Transactions.CancelAsync("new", default));
    }

    private static async Task<TransactionReference> BeginAsync(Probe probe, string id)
    {
        BeginRequest request = new(id, TimeSpan.FromMinutes(10), "probe");
        TransactionImage begun = await probe.MustAsync(api => api.Transactions.BeginAsync(request, default));
        return new(id, new(begun.Current.Producer, begun.Current.Epoch));
    }
}
