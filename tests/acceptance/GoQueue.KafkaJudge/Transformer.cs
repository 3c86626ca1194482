using Confluent.Kafka;

namespace GoQueue.KafkaJudge;

/// <summary>
/// Consumes, transforms and produces: what comes out is there once for each message that went in, whatever happens on the way. Every third
/// transaction is aborted first and done again. It does what Confluent's documentation asks of programs: abort when that is said, and begin
/// with a new producer when nothing else helps.
/// </summary>
internal sealed class Transformer(string servers, string from, string to, string group, string id)
{
    private const int MostTogether = 100;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private int transactions;
    private int retried;
    private int renewed;

    public int Run(int count)
    {
        using IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(
            new ConsumerConfig
            {
                BootstrapServers = servers,
                GroupId = group,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
                SessionTimeoutMs = 6000,
                HeartbeatIntervalMs = 500,
            }
        ).Build();
        consumer.Subscribe(from);
        IProducer<string, string> producer = Begin();
        for (int done = 0; done < count; )
        {
            List<ConsumeResult<string, string>> messages = Take(consumer);
            if (messages.Count == 0)
            {
                continue;
            }

            try
            {
                if (++transactions % 3 == 0)
                {
                    Write(producer, messages);
                    producer.Flush(Patience);
                    producer.AbortTransaction(Patience);
                }

                Write(producer, messages);
                producer.SendOffsetsToTransaction(
                    messages
                        .GroupBy(static one => one.TopicPartition)
                        .Select(static all => new TopicPartitionOffset(all.Key, all.Max(static one => one.Offset.Value) + 1)),
                    consumer.ConsumerGroupMetadata,
                    Patience
                );
                producer.CommitTransaction(Patience);
                done += messages.Count;
            }
            catch (KafkaException failure)
            {
                Console.Error.WriteLine($"{failure.GetType().Name} {failure.Error.Code} {failure.Message}");
                producer = Recover(producer, failure);
                Rewind(consumer, messages);
            }
        }

        consumer.Close();
        producer.Dispose();
        Console.WriteLine($"{transactions} transactions, {retried} of them aborted for a fault, {renewed} times with a new producer");
        return 0;
    }

    private IProducer<string, string> Begin()
    {
        IProducer<string, string> producer = new ProducerBuilder<string, string>(
            new ProducerConfig
            {
                BootstrapServers = servers,
                TransactionalId = id,
                LingerMs = 0,
                TransactionTimeoutMs = 10_000,
            }
        ).Build();
        producer.InitTransactions(Patience);
        return producer;
    }

    private void Write(IProducer<string, string> producer, List<ConsumeResult<string, string>> messages)
    {
        producer.BeginTransaction();
        messages.ForEach(message =>
            producer.Produce(to, new Message<string, string> { Key = message.Message.Key, Value = message.Message.Value })
        );
    }

    private static List<ConsumeResult<string, string>> Take(IConsumer<string, string> consumer)
    {
        List<ConsumeResult<string, string>> messages = [];
        while (messages.Count < MostTogether && consumer.Consume(TimeSpan.FromMilliseconds(messages.Count == 0 ? 500 : 0)) is { } next)
        {
            messages.Add(next);
        }

        return messages;
    }

    private IProducer<string, string> Recover(IProducer<string, string> producer, KafkaException failure)
    {
        retried++;
        try
        {
            if (!failure.Error.IsFatal)
            {
                producer.AbortTransaction(Patience);
                return producer;
            }
        }
        catch (KafkaException worse)
        {
            Console.Error.WriteLine($"the abort failed, too: {worse.Message}");
        }

        renewed++;
        producer.Dispose();
        return Begin();
    }

    /// <summary>To where the group stands: others may have done some of them.</summary>
    private static void Rewind(IConsumer<string, string> consumer, List<ConsumeResult<string, string>> messages)
    {
        foreach (
            TopicPartition partition in messages.Select(static one => one.TopicPartition).Distinct().Intersect(consumer.Assignment).ToList()
        )
        {
            consumer.Seek(new TopicPartitionOffset(partition, messages.First(one => one.TopicPartition == partition).Offset));
        }
    }
}
