using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.KafkaJudge;

// Confluent.Kafka as a program that the judge tests/acceptance/kafka starts, kills and compares.
const string Usage = """
    usage: GoQueue.KafkaJudge COMMAND SERVERS ...
      create SERVERS TOPIC PARTITIONS REPLICAS
      produce SERVERS TOPIC COUNT SECONDS [zstd|lz4|gzip|snappy|none]    messages 0 to COUNT-1, keyed, over that time; each must be acknowledged
      consume SERVERS TOPIC GROUP [classic|consumer]                    a line "partition offset value" for each message, until SIGTERM
      share SERVERS TOPIC GROUP                                         the same by a share group, of messages that are numbers: some are released or rejected
      share-earliest SERVERS GROUP                                      sets share.auto.offset.reset to earliest
      transform SERVERS FROM TO GROUP ID COUNT                          copies in transactions with their positions, each third of them tried twice, until the group has done COUNT messages
      streams SERVERS FROM TO NAME                                      counts messages by the last digit of their value with Streamiz, exactly once, until SIGTERM
      transfer SERVERS TOPIC PARTITIONS SECONDS FILE                    transactions, recorded for goqueue verify check
      tools SERVERS MECHANISM USER PASSWORD                             administration after a login: ScramSha256, ScramSha512 or Plain
      mock TOPIC COUNT                                                  librdkafka's mock cluster with messages and a group, until SIGTERM; prints its addresses
      write SERVERS TOPIC SECONDS BATCHBYTES plain|idempotent           values of 1 KiB, as fast as it goes; SERVERS "mock" is a mock cluster in the client
      read SERVERS TOPIC PARTITIONS COUNT                               the same from the beginning
    """;

if (!Array.TrueForAll([typeof(Library).Assembly, typeof(Librdkafka).Assembly], GoQueue.Platform.Librdkafka.Bind))
{
    throw new DllNotFoundException("cannot load the bundled librdkafka");
}

return args switch
{
    ["create", string servers, string topic, string partitions, string replicas] => await CreateAsync(
        servers,
        topic,
        Number(partitions),
        (short)Number(replicas)
    ),
    ["produce", string servers, string topic, string count, string seconds, .. string[] codec] => await ProduceAsync(
        servers,
        topic,
        Number(count),
        Number(seconds),
        codec
    ),
    ["consume", string servers, string topic, string group, .. string[] protocol] => UntilStopped(ended =>
        Consume(servers, topic, group, protocol, ended)
    ),
    ["share-earliest", string servers, string group] => await ShareWorker.StartAtEarliestAsync(servers, group),
    ["share", string servers, string topic, string group] => UntilStopped(ended => ShareWorker.Run(servers, topic, group, ended)),
    ["transform", string servers, string from, string to, string group, string id, string count] => new Transformer(
        servers,
        from,
        to,
        group,
        id
    ).Run(Number(count)),
    ["streams", string servers, string from, string to, string name] => UntilStopped(ended => Streams.Run(servers, from, to, name, ended)),
    ["transfer", string servers, string topic, string partitions, string seconds, string file] => Transfers.Run(
        servers,
        topic,
        Number(partitions),
        Number(seconds),
        file
    ),
    ["tools", string servers, string mechanism, string user, string password] => await Tools.AdministrateAsync(
        servers,
        mechanism,
        user,
        password
    ),
    ["mock", string topic, string count] => UntilStopped(ended => Tools.Mock(topic, Number(count), ended)),
    ["write", string servers, string topic, string seconds, string batchBytes, "plain" or "idempotent"] => Load.Write(
        servers,
        topic,
        Number(seconds),
        Number(batchBytes),
        args[^1] == "idempotent"
    ),
    ["read", string servers, string topic, string partitions, string count] => Load.Read(servers, topic, Number(partitions), Number(count)),
    _ => Misused(),
};

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

static int Misused()
{
    Console.Error.WriteLine(Usage);
    return 2;
}

static async Task<int> CreateAsync(string servers, string topic, int partitions, short replicas)
{
    using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = servers }).Build();
    await admin.CreateTopicsAsync([
        new TopicSpecification
        {
            Name = topic,
            NumPartitions = partitions,
            ReplicationFactor = replicas,
        },
    ]);
    Console.WriteLine(
        string.Join(
            ' ',
            admin.GetMetadata(topic, TimeSpan.FromSeconds(10)).Topics.Select(static one => $"{one.Topic} {one.Partitions.Count}")
        )
    );
    return 0;
}

static async Task<int> ProduceAsync(string servers, string topic, int count, int seconds, string[] codec)
{
    ProducerConfig config = new()
    {
        BootstrapServers = servers,
        EnableIdempotence = true,
        LingerMs = 5,
        CompressionType = codec.Length == 0 ? CompressionType.None : Enum.Parse<CompressionType>(codec[0], ignoreCase: true),
    };
    using IProducer<string, string> producer = new ProducerBuilder<string, string>(config).Build();
    Stopwatch clock = Stopwatch.StartNew();
    List<Task<DeliveryResult<string, string>>> sent = [];
    for (int i = 0; i < count; i++)
    {
        sent.Add(
            producer.ProduceAsync(
                topic,
                new Message<string, string> { Key = $"key-{i % 97}", Value = i.ToString(CultureInfo.InvariantCulture) }
            )
        );
        TimeSpan ahead = (TimeSpan.FromSeconds(seconds) * i / count) - clock.Elapsed;
        if (ahead > TimeSpan.FromMilliseconds(10))
        {
            await Task.Delay(ahead);
        }
    }

    DeliveryResult<string, string>[] stored = await Task.WhenAll(sent);
    Console.WriteLine($"{stored.Count(static one => one.Status == PersistenceStatus.Persisted)} acknowledged");
    return 0;
}

static int UntilStopped(Func<CancellationToken, int> run)
{
    using CancellationTokenSource ended = new();
    using PosixSignalRegistration signal = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
    {
        context.Cancel = true;
        ended.Cancel();
    });
    return run(ended.Token);
}

static int Consume(string servers, string topic, string group, string[] protocol, CancellationToken ended)
{
    ConsumerConfig config = new()
    {
        BootstrapServers = servers,
        GroupId = group,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        AutoCommitIntervalMs = 500,
    };
    if (protocol is ["consumer"])
    {
        config.GroupProtocol = GroupProtocol.Consumer;
    }
    else
    {
        (config.SessionTimeoutMs, config.HeartbeatIntervalMs) = (6000, 500);
    }

    using IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(config)
        .SetPartitionsAssignedHandler(
            static (_, assigned) =>
                Console.Error.WriteLine($"assigned {string.Join(' ', assigned.Select(static one => one.Partition.Value))}")
        )
        .Build();
    consumer.Subscribe(topic);
    try
    {
        while (true)
        {
            ConsumeResult<string, string> message = consumer.Consume(ended);
            Console.WriteLine($"{message.Partition.Value} {message.Offset.Value} {message.Message.Value}");
        }
    }
    catch (OperationCanceledException)
    {
        consumer.Close(); // commits, and leaves the group
        return 0;
    }
}
