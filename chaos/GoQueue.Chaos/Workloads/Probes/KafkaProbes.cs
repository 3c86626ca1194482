using System.Diagnostics;
using Confluent.Kafka;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads.Probes;

/// <summary>
/// Probes the Kafka listeners with a stock client: a producer, and group members that start during the fault and subscribe to both topics.
/// </summary>
internal sealed class KafkaProbes(Prober prober, string servers) : IAsyncDisposable
{
    /// <summary>A member must connect, join its group, and fetch offsets before it reads.</summary>
    private static readonly TimeSpan MemberTimeout = Prober.Timeout * 2;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(100);

    private readonly IProducer<Null, string> producer = new ProducerBuilder<Null, string>(
        new ProducerConfig(ClusterClients.Kafka())
        {
            BootstrapServers = servers,
            ClientId = "chaos-lasting",
            MessageTimeoutMs = (int)Prober.Timeout.TotalMilliseconds,
            SocketTimeoutMs = (int)Prober.Timeout.TotalMilliseconds,
        }
    ).SetLogHandler(static (_, _) => { }).Build();

    public static KafkaProbes Start(Prober prober)
    {
        KafkaProbes probes = new(prober, string.Join(',', prober.Nodes.Select(static node => node.Ports.KafkaEndpoint)));
        foreach (ProbedPartition partition in prober.Servable)
        {
            prober.Repeat(Prober.On(partition, "Kafka produce to"), null, () => probes.ProduceAsync(partition));
        }

        // A new classic group waits 3 s for more members. Alone, it would add that time and its timeouts to every outage.
        prober.Repeat(() => probes.ConsumeAsync(GroupProtocol.Classic));
        prober.Repeat(() => probes.ConsumeAsync(GroupProtocol.Consumer));
        return probes;
    }

    public ValueTask DisposeAsync()
    {
        producer.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<ProbeResult> ProduceAsync(ProbedPartition partition)
    {
        try
        {
            await producer.ProduceAsync(
                new TopicPartition(partition.Topic, partition.Index),
                new Message<Null, string> { Value = "probe" }
            );
            return default;
        }
        catch (KafkaException failure)
        {
            return new ProbeResult(failure.Error.Code.ToString());
        }
    }

    private Task ConsumeAsync(GroupProtocol protocol) =>
        Task.Factory.StartNew(
            () => ConsumeAsNewMember(protocol),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>Records for each partition whether the only member of a new group receives a message from it.</summary>
    private void ConsumeAsNewMember(GroupProtocol protocol)
    {
        long began = Stopwatch.GetTimestamp();
        List<ProbedPartition> awaited = [.. prober.Servable];
        string error = "no message";
        using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(
            new ConsumerConfig(ClusterClients.Kafka())
            {
                BootstrapServers = servers,
                ClientId = "chaos-lasting",
                GroupId = $"probe-{protocol}-{began}",
                GroupProtocol = protocol,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
            }
        ).SetLogHandler(static (_, _) => { }).Build();
        consumer.Subscribe(prober.Topics.Select(static topic => topic.Name));
        while (awaited.Count > 0 && Stopwatch.GetElapsedTime(began) < MemberTimeout)
        {
            try
            {
                if (
                    consumer.Consume(PollTimeout) is { } message
                    && awaited.Find(one => one.Topic == message.Topic && one.Index == message.Partition.Value) is { } partition
                )
                {
                    awaited.Remove(partition);
                    Record(partition, null);
                }
            }
            catch (KafkaException failure)
            {
                error = $"no message after {failure.Error.Code}"; // the error may concern an offline partition only
            }
        }

        awaited.ForEach(partition => Record(partition, error));

        void Record(ProbedPartition partition, string? failure) =>
            prober.Record(Prober.On(partition, "Kafka group read of") with { Kind = AttemptKind.Partial }, null, began, new(failure));
    }
}
