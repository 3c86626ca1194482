using GoQueue.Broker;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// Reads a queue's partition as a Kafka consumer that commits and resumes at its committed offset. It must see each message once, and its
/// lag must reach 0 although the queue's state records follow its position (G9).
/// </summary>
internal sealed class KafkaReader(ClientWorld world, int number, string topic) : QueueClient(world, number, "Kafka reader")
{
    private readonly KafkaReads kafka = new("kafka-reader", version: 12);
    private readonly List<Offset> seen = [];
    private Offset position = Offset.Zero;
    private long lag;

    public override string ToString() => $"Kafka reader at {position} with lag {lag}: {LastError}";

    protected override async Task WorkAsync()
    {
        TopicImage found = await RetryAsync<TopicImage>(api => new(api.Topics.Describe(topic)));
        TopicPartition partition = new(found.Id, new PartitionIndex(0));
        do
        {
            await PauseAsync(200);
            await ReadAsync(partition);
            lag = await RetryAsync(api => kafka.LagAsync(api, partition));
        } while (!World.IsStopping || lag != 0);

        List<Offset> stored = [];
        for (Offset next = Offset.Zero; next < position; )
        {
            Offset from = next;
            (List<Offset> messages, next) = await RetryAsync(api => ReadNativelyAsync(api, partition, from));
            stored.AddRange(messages.Where(offset => offset < position));
        }

        World.Unless(seen.SequenceEqual(stored), "G9", $"a Kafka consumer read {string.Join(' ', seen)} of {string.Join(' ', stored)}");
    }

    private static async ValueTask<Result<(List<Offset> Messages, Offset Next)>> ReadNativelyAsync(
        BrokerApi api,
        TopicPartition partition,
        Offset from
    )
    {
        FetchRequest request = new(partition, from, 1 << 20, TimeSpan.Zero) { MayReadUncommitted = true };
        using FetchResult read = await api.Partitions.FetchAsync(request, CancellationToken.None);
        return read.IsOk ? (KafkaReads.Parse(read.Slices, from).Messages, read.NextOffset) : read.Error;
    }

    private async Task ReadAsync(TopicPartition partition)
    {
        Offset from = position;
        (List<Offset> messages, Offset next) = await RetryAsync(api => kafka.FetchAsync(api, partition, from, Process.Time));
        seen.AddRange(messages);
        await RetryAsync(api => kafka.CommitAsync(api, partition, next));

        // A commit that the network has delayed can rewind the group.
        position = Offset.Max(next, await RetryAsync(api => kafka.CommittedAsync(api, partition)));
    }
}
