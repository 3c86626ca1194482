using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace GoQueue.KafkaJudge;

/// <summary>
/// Works on the messages of a share group, each a number: every tenth is released the first time, and one in a thousand rejected.
/// </summary>
internal static class ShareWorker
{
    private const int Accept = 1;
    private const int Release = 2;
    private const int Reject = 3;

    public static int Run(string servers, string topic, string group, CancellationToken ended)
    {
        byte[] why = new byte[512];
        nint settings = Librdkafka.NewSettings();
        foreach (
            (string name, string value) in new[]
            {
                ("bootstrap.servers", servers),
                ("group.id", group),
                ("share.acknowledgement.mode", "explicit"),
            }
        )
        {
            if (Librdkafka.Set(settings, name, value, why, (nuint)why.Length) != 0)
            {
                throw new InvalidOperationException(Encoding.UTF8.GetString(why).TrimEnd('\0'));
            }
        }

        nint consumer = Librdkafka.NewConsumer(settings, why, (nuint)why.Length);
        nint topics = Librdkafka.NewList(1);
        Librdkafka.Add(topics, topic, -1);
        if (consumer == 0 || Librdkafka.Subscribe(consumer, topics) != 0)
        {
            throw new InvalidOperationException($"no share consumer: {Encoding.UTF8.GetString(why).TrimEnd('\0')}");
        }

        while (!ended.IsCancellationRequested)
        {
            Note(Librdkafka.Poll(consumer, 500, out nint messages));
            for (nuint i = 0; i < Librdkafka.Count(messages); i++)
            {
                Work(consumer, Librdkafka.Get(messages, i));
            }

            Librdkafka.Free(messages);
        }

        Note(Librdkafka.Close(consumer));
        Librdkafka.Destroy(consumer);
        return 0;
    }

    /// <summary>
    /// Says "partition offset value" of each message that it is done with; the acknowledgement leaves with the next poll.
    /// </summary>
    public static async Task<int> StartAtEarliestAsync(string servers, string group)
    {
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = servers }).Build();
        ConfigEntry earliest = new()
        {
            Name = "share.auto.offset.reset",
            Value = "earliest",
            IncrementalOperation = AlterConfigOpType.Set,
        };
        await admin.IncrementalAlterConfigsAsync(new() { [new ConfigResource { Type = ResourceType.Group, Name = group }] = [earliest] });
        return 0;
    }

    private static void Work(nint consumer, nint at)
    {
        Librdkafka.Message message = Marshal.PtrToStructure<Librdkafka.Message>(at);
        string value = Marshal.PtrToStringUTF8(message.Value, (int)message.Length);
        if (message.Error != 0)
        {
            Console.Error.WriteLine($"error {message.Error}: {value}");
            return;
        }

        int number = int.Parse(value, CultureInfo.InvariantCulture);
        int kind =
            number % 1000 == 7 ? Reject
            : number % 10 == 0 && Librdkafka.DeliveryOf(at) == 1 ? Release
            : Accept;
        Note(Librdkafka.Acknowledge(consumer, at, kind));
        if (kind == Accept)
        {
            Console.WriteLine($"{message.Partition} {message.Offset} {value}");
        }
    }

    private static void Note(nint error)
    {
        if (Librdkafka.Why(error) is { } why)
        {
            Console.Error.WriteLine(why);
        }
    }
}
