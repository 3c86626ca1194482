using System.Diagnostics;
using Confluent.Kafka;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.KafkaJudge;

/// <summary>
/// Transactions over two partitions each, and a reader of committed messages, recorded for <c>goqueue verify check</c>: nobody may see a
/// half of one, or anything of an aborted one.
/// </summary>
internal sealed class Transfers(string servers, string topic, int partitions, HistoryWriter history)
{
    private const int Senders = 3;
    private const int OneInAborted = 4;

    /// <summary>Fewer say little, so a slow machine takes longer.</summary>
    private const int LeastCommitted = 20;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LongestRead = TimeSpan.FromSeconds(60);

    private volatile bool areSending = true;
    private int committed;

    public static int Run(string servers, string topic, int partitions, int seconds, string file)
    {
        RunDescription run = new()
        {
            Id = "kafka",
            Seed = 1,
            ProductVersion = "kafka judge",
            Started = DateTimeOffset.UtcNow,
            Configuration = new RunConfiguration
            {
                Topics =
                [
                    new TopicConfiguration
                    {
                        Name = topic,
                        Partitions = partitions,
                        ReplicationFactor = 3,
                        MinInSyncReplicas = 2,
                    },
                ],
                Nodes = 3,
            },
        };
        using HistoryWriter history = HistoryWriter.Create(file, run);
        Transfers transfers = new(servers, topic, partitions, history);
        Task reading = Task.Factory.StartNew(transfers.Read, TaskCreationOptions.LongRunning);
        Stopwatch clock = Stopwatch.StartNew();
        Task[] sending =
        [
            .. Enumerable
                .Range(1, Senders)
                .Select(i =>
                    Task.Factory.StartNew(
                        () =>
                            transfers.Send($"transfers-{i}", new Random(i), () =>
                                clock.Elapsed.TotalSeconds < seconds || transfers.committed < LeastCommitted
                            ),
                        TaskCreationOptions.LongRunning
                    )
                ),
        ];
        Task.WaitAll(sending);
        transfers.areSending = false;
        reading.Wait();
        transfers.ReadAll();
        history.Complete();
        return 0;
    }

    private void Send(string id, Random random, Func<bool> goesOn)
    {
        IProducer<Null, byte[]>? producer = null;
        int process = history.NewProcess();
        for (long messages = 0; goesOn(); messages += 2)
        {
            int from = random.Next(partitions);
            SendValue[] halves =
            [
                .. new[] { from, (from + 1) % partitions }.Select(
                    (partition, i) =>
                        new SendValue
                        {
                            Topic = topic,
                            Partition = partition,
                            Records = [new HistoryRecord(null, new MessageId(process, messages + i))],
                            Producer = id,
                        }
                ),
            ];
            TransactionValue value = ValueOf(id, halves);
            try
            {
                producer ??= Begin(id);
                producer.BeginTransaction();
            }
            catch (KafkaException failure)
            {
                producer = Recover(producer, failure);
                continue; // nothing was asked for
            }

            history.Invoke(process, Operation.Transaction, value);
            bool isAsked = false;
            try
            {
                for (int i = 0; i < halves.Length; i++)
                {
                    MessageId message = halves[i].Records[0].Message!.Value;
                    DeliveryResult<Null, byte[]> stored = producer
                        .ProduceAsync(
                            new TopicPartition(topic, halves[i].Partition!.Value),
                            new Message<Null, byte[]> { Value = MessageBody.Create(message) }
                        )
                        .GetAwaiter()
                        .GetResult();
                    halves[i] = halves[i] with { Records = [new HistoryRecord(stored.Offset.Value, message)] };
                }

                value = ValueOf(id, halves);
                if (random.Next(OneInAborted) == 0)
                {
                    producer.AbortTransaction(Patience);
                    history.Fail(process, Operation.Transaction, value, "aborted");
                    continue;
                }

                value = value with { CommitSent = history.Now };
                isAsked = true;
                producer.CommitTransaction(Patience);
                history.Ok(process, Operation.Transaction, value);
                Interlocked.Increment(ref committed);
            }
            catch (KafkaException failure)
            {
                // Error 49 is the broker's word that the transaction is aborted, also when it was about to be committed.
                if (!isAsked || failure.Error.Code == ErrorCode.InvalidProducerIdMapping)
                {
                    history.Fail(process, Operation.Transaction, value, failure.Error.Code.ToString());
                }
                else
                {
                    history.Info(process, Operation.Transaction, value, failure.Error.Code.ToString());
                    (process, messages) = (history.NewProcess(), -2);
                }

                producer = Recover(producer, failure);
            }
        }

        producer?.Dispose();
    }

    private static TransactionValue ValueOf(string id, SendValue[] halves) =>
        new() { Producer = id, Steps = [.. halves.Select(static half => new TransactionStep { Send = half })] };

    private IProducer<Null, byte[]> Begin(string id)
    {
        IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(
            new ProducerConfig
            {
                BootstrapServers = servers,
                TransactionalId = id,
                LingerMs = 0,
                TransactionTimeoutMs = 10_000,
                MessageTimeoutMs = 10_000,
                SocketTimeoutMs = 4000,
            }
        ).Build();
        producer.InitTransactions(Patience);
        return producer;
    }

    /// <summary>Null when a new producer is needed.</summary>
    private static IProducer<Null, byte[]>? Recover(IProducer<Null, byte[]>? producer, KafkaException failure)
    {
        Console.Error.WriteLine($"{failure.GetType().Name} {failure.Error.Code} {failure.Message}");
        try
        {
            if (producer is not null && !failure.Error.IsFatal)
            {
                producer.AbortTransaction(Patience);
                return producer;
            }
        }
        catch (KafkaException)
        {
            // a new one aborts it, too
        }

        producer?.Dispose();
        return null;
    }

    /// <summary>Until the senders have ended and everything is read.</summary>
    private void Read()
    {
        long[] positions = new long[partitions];
        using IConsumer<Null, byte[]> consumer = FromTheStart();
        int process = history.NewProcess();
        AssignValue assigned = new()
        {
            Partitions =
            [
                .. positions.Select(
                    (offset, partition) =>
                        new PartitionPosition
                        {
                            Topic = topic,
                            Partition = partition,
                            Offset = offset,
                        }
                ),
            ],
        };
        history.Invoke(process, Operation.Assign, assigned);
        history.Ok(process, Operation.Assign, assigned);
        long[]? ends = null;
        Stopwatch last = new();
        while (ends is null || (!HasReached(consumer, ends) && last.Elapsed < LongestRead))
        {
            if (!areSending && ends is null)
            {
                ends = Ends(consumer);
                last.Start();
            }

            PollValue asked = new()
            {
                Partitions =
                [
                    .. positions.Select(
                        (offset, partition) =>
                            new PolledPartition
                            {
                                Topic = topic,
                                Partition = partition,
                                From = offset,
                                Records = [],
                            }
                    ),
                ],
            };
            history.Invoke(process, Operation.Poll, asked);
            List<ConsumeResult<Null, byte[]>> messages = [];
            while (messages.Count < 1000 && consumer.Consume(messages.Count == 0 ? 200 : 0) is { } next)
            {
                messages.Add(next);
            }

            List<PolledPartition> polled = [];
            foreach (IGrouping<int, ConsumeResult<Null, byte[]>> part in messages.GroupBy(static one => one.Partition.Value))
            {
                polled.Add(
                    new PolledPartition
                    {
                        Topic = topic,
                        Partition = part.Key,
                        From = positions[part.Key],
                        Records = [.. part.Select(static one => MessageBody.Read(one.Offset.Value, one.Message.Value))],
                    }
                );
                positions[part.Key] = part.Last().Offset.Value + 1;
            }

            history.Ok(process, Operation.Poll, asked with { Partitions = polled });
        }
    }

    /// <summary>Everything once more, by somebody new: what is missing now is lost.</summary>
    private void ReadAll()
    {
        using IConsumer<Null, byte[]> consumer = FromTheStart();
        long[] ends = Ends(consumer);
        List<HistoryRecord>[] records = [.. ends.Select(static _ => new List<HistoryRecord>())];
        Stopwatch idle = Stopwatch.StartNew();
        while (!HasReached(consumer, ends) && idle.Elapsed < LongestRead)
        {
            if (consumer.Consume(200) is { } next)
            {
                records[next.Partition.Value].Add(MessageBody.Read(next.Offset.Value, next.Message.Value));
                idle.Restart();
            }
        }

        for (int partition = 0; partition < partitions; partition++)
        {
            history.Observe(
                Operation.FinalRead,
                new FinalReadValue
                {
                    Topic = topic,
                    Partition = partition,
                    Records = records[partition],
                    End = ends[partition],
                    IsLast = true,
                },
                "leader"
            );
        }

        history.Observe(Operation.Phase, new PhaseValue { Phase = RunPhase.Done });
    }

    private IConsumer<Null, byte[]> FromTheStart()
    {
        IConsumer<Null, byte[]> consumer = new ConsumerBuilder<Null, byte[]>(
            new ConsumerConfig
            {
                BootstrapServers = servers,
                GroupId = "transfers",
                EnableAutoCommit = false,
                IsolationLevel = IsolationLevel.ReadCommitted,
            }
        ).Build();
        consumer.Assign(Enumerable.Range(0, partitions).Select(partition => new TopicPartitionOffset(topic, partition, 0)));
        return consumer;
    }

    /// <summary>Uses the consumer's positions, which also advance over transaction markers.</summary>
    private bool HasReached(IConsumer<Null, byte[]> consumer, long[] ends) =>
        ends.Index().All(end => end.Item <= Math.Max(0, consumer.Position(new TopicPartition(topic, end.Index)).Value));

    private long[] Ends(IConsumer<Null, byte[]> consumer) =>
        [
            .. Enumerable
                .Range(0, partitions)
                .Select(partition => consumer.QueryWatermarkOffsets(new TopicPartition(topic, partition), LongestRead).High.Value),
        ];
}
