using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace GoQueue.KafkaJudge;

/// <summary>What administrators do with Confluent's client, logged in by SCRAM, and librdkafka's own mock cluster to copy from.</summary>
internal static class Tools
{
    private const int Partitions = 3;

    /// <summary>Logs in, deletes the older half of each partition, and sees that nobody reads it any more.</summary>
    public static async Task<int> AdministrateAsync(string servers, string mechanism, string user, string password)
    {
        ClientConfig config = new()
        {
            BootstrapServers = servers,
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = Enum.Parse<SaslMechanism>(mechanism),
            SaslUsername = user,
            SaslPassword = password,
        };
        string topic = $"tools-{mechanism}";
        using IAdminClient admin = new AdminClientBuilder(config).Build();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = topic, NumPartitions = Partitions }]);
        using (IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).Build())
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 10 * Partitions)
                    .Select(i =>
                        producer.ProduceAsync(new TopicPartition(topic, i % Partitions), new Message<Null, string> { Value = $"{i}" })
                    )
            );
        }

        List<DeleteRecordsResult> deleted = await admin.DeleteRecordsAsync(
            Enumerable.Range(0, Partitions).Select(partition => new TopicPartitionOffset(topic, partition, partition == 0 ? Offset.End : 5))
        );
        Expect("10 5 5", string.Join(' ', deleted.OrderBy(static one => one.Partition.Value).Select(static one => one.Offset.Value)));
        ListOffsetsResult starts = await admin.ListOffsetsAsync(
            Enumerable
                .Range(0, Partitions)
                .Select(partition => new TopicPartitionOffsetSpec
                {
                    TopicPartition = new TopicPartition(topic, partition),
                    OffsetSpec = OffsetSpec.Earliest(),
                })
        );
        Expect(
            "10 5 5",
            string.Join(
                ' ',
                starts
                    .ResultInfos.Select(static one => one.TopicPartitionOffsetError)
                    .OrderBy(static one => one.Partition.Value)
                    .Select(static one => one.Offset.Value)
            )
        );
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig(config)
            {
                GroupId = "tools",
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
            }
        ).Build();
        // where there is nothing any more
        consumer.Assign(Enumerable.Range(1, Partitions - 1).Select(partition => new TopicPartitionOffset(topic, partition, 0)));
        Expect(
            "16 17 19 20 22 23 25 26 28 29",
            string.Join(
                ' ',
                Enumerable
                    .Range(0, 10)
                    .Select(_ => int.Parse(consumer.Consume(TimeSpan.FromSeconds(20)).Message.Value, CultureInfo.InvariantCulture))
                    .Order()
            )
        );
        await ForgetGroupAsync(admin, consumer, topic);
        Console.WriteLine($"{mechanism}: logged in, deleted, listed");
        return 0;
    }

    /// <summary>A group gets a position, is described, and loses it again.</summary>
    private static async Task ForgetGroupAsync(IAdminClient admin, IConsumer<Ignore, string> consumer, string topic)
    {
        TopicPartition partition = new(topic, 2); // where others do not count offsets
        consumer.Commit([new TopicPartitionOffset(partition, 7)]);
        Expect("Empty", (await admin.DescribeConsumerGroupsAsync(["tools"])).ConsumerGroupDescriptions[0].State.ToString());
        Expect("7", await PositionAsync());
        await admin.DeleteConsumerGroupOffsetsAsync("tools", [partition]);
        Expect($"{Offset.Unset}", await PositionAsync());

        async Task<string> PositionAsync() =>
            (await admin.ListConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitions("tools", [partition])]))[0]
                .Partitions[0]
                .Offset.ToString();
    }

    /// <summary>A mock cluster with so many messages of a topic and the places of a group, until SIGTERM. Says where it is.</summary>
    public static int Mock(string topic, int count, CancellationToken ended)
    {
        ProducerConfig config = new() { BootstrapServers = "mock", LingerMs = 5 };
        config.Set("test.mock.num.brokers", "3");
        using IProducer<string, string> producer = new ProducerBuilder<string, string>(config).Build();
        using IAdminClient admin = new DependentAdminClientBuilder(producer.Handle).Build();
        string servers = string.Join(
            ',',
            admin.GetMetadata(TimeSpan.FromSeconds(20)).Brokers.Select(static broker => $"{broker.Host}:{broker.Port}")
        );
        for (int i = 0; i < count; i++)
        {
            producer.Produce(
                new TopicPartition(topic, i % Partitions),
                new Message<string, string>
                {
                    Key = i % 7 == 0 ? null! : $"key-{i % 13}",
                    Value = $"{i}",
                    Timestamp = new Timestamp(1_700_000_000_000 + i, TimestampType.CreateTime),
                    Headers = i % 3 == 0 ? new Headers { { "trace", Encoding.UTF8.GetBytes($"{i}") }, { "empty", null } } : null,
                }
            );
        }

        producer.Flush(ended);
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig
            {
                BootstrapServers = servers,
                GroupId = "shipping",
                EnableAutoCommit = false,
            }
        ).Build();
        consumer.Commit(
            Enumerable.Range(0, Partitions).Select(partition => new TopicPartitionOffset(topic, partition, count / Partitions / 2))
        );
        Console.WriteLine(servers);
        ended.WaitHandle.WaitOne();
        return 0;
    }

    private static void Expect(string expected, string found)
    {
        if (expected != found)
        {
            throw new InvalidOperationException($"expected {expected}, found {found}");
        }
    }
}
