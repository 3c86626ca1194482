using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Confluent.Kafka;

namespace GoQueue.KafkaJudge;

/// <summary>
/// How much librdkafka writes and reads in a second, called as a program in C would, with its default settings but for those here.
/// </summary>
internal static class Load
{
    /// <summary>
    /// In place of addresses: librdkafka's own mock cluster, which keeps nothing, on a thread of the client. What is written to it in a
    /// second is the most that the client does.
    /// </summary>
    private const string Mock = "mock";

    private const int ValueBytes = 1024;
    private const int AnyPartition = -1;

    /// <summary>
    /// Writes values of 1 KiB as fast as they are taken, and says how many a second were. Acknowledged by all replicas, as the end offsets
    /// of the topic tell: a report for each message would take the client more time than the message.
    /// </summary>
    public static int Write(string servers, string topic, int seconds, int batchBytes, bool isIdempotent)
    {
        nint producer = NewClient(
            0,
            [
                servers == Mock ? ("test.mock.num.brokers", "1") : ("bootstrap.servers", servers),
                ("enable.idempotence", isIdempotent ? "true" : "false"),
                ("batch.size", batchBytes.ToString(CultureInfo.InvariantCulture)),
                ("queue.buffering.max.messages", "30000"),
            ]
        ); // as much as our own client holds
        nint to = Librdkafka.NewTopic(producer, topic, 0);
        byte[] value = GC.AllocateArray<byte>(ValueBytes, pinned: true);
        new Random(1).NextBytes(value);
        long written = 0;
        Stopwatch clock = Stopwatch.StartNew();
        while (clock.Elapsed < TimeSpan.FromSeconds(seconds))
        {
            if (Librdkafka.Produce(to, AnyPartition, 0, Marshal.UnsafeAddrOfPinnedArrayElement(value, 0), ValueBytes, 0, 0, 0) == 0)
            {
                written++;
                continue;
            }

            if ((ErrorCode)Librdkafka.LastError() is not ErrorCode.Local_QueueFull and var refusal)
            {
                throw new KafkaException(refusal);
            }

            Thread.Sleep(1); // not a flush, which would send batches before they are full
        }

        int left = Librdkafka.Flush(producer, 120_000);
        GC.KeepAlive(value);
        return left == 0 ? Say(written, clock.Elapsed) : 1;
    }

    /// <summary>Reads so many messages from the beginning; the time counts from the first.</summary>
    public static unsafe int Read(string servers, string topic, int partitions, int count)
    {
        nint consumer = NewClient(
            1,
            [("bootstrap.servers", servers), ("enable.auto.offset.store", "false"), ("fetch.queue.backoff.ms", "1")]
        ); // by default it rests for a second whenever its own queue is full
        nint from = Librdkafka.NewTopic(consumer, topic, 0);
        nint queue = Librdkafka.NewQueue(consumer);
        if (Enumerable.Range(0, partitions).Any(partition => Librdkafka.StartReading(from, partition, Offset.Beginning.Value, queue) != 0))
        {
            throw new KafkaException((ErrorCode)Librdkafka.LastError());
        }

        long read = 0;
        bool goesOn = Librdkafka.Consume(queue, 30_000, &Count, &read) > 0;
        long first = read;
        Stopwatch clock = Stopwatch.StartNew();
        while (goesOn && read < count)
        {
            goesOn = Librdkafka.Consume(queue, 30_000, &Count, &read) > 0;
        }

        return goesOn ? Say(read - first, clock.Elapsed) : 1;
    }

    [UnmanagedCallersOnly]
    private static unsafe void Count(int* message, long* read) => *read += *message == 0 ? 1 : 0;

    private static nint NewClient(int kind, (string Name, string Value)[] given)
    {
        Span<byte> why = stackalloc byte[512];
        nint settings = Librdkafka.NewSettings();
        bool isSound = true;
        foreach ((string name, string value) in given)
        {
            isSound = isSound && Librdkafka.Set(settings, name, value, why, (nuint)why.Length) == 0;
        }

        return isSound && Librdkafka.NewClient(kind, settings, why, (nuint)why.Length) is not 0 and var client
            ? client
            : throw new InvalidOperationException(Encoding.UTF8.GetString(why).TrimEnd('\0'));
    }

    private static int Say(long messages, TimeSpan time)
    {
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $$"""{"messages":{{messages}},"messagesPerSecond":{{(long)(messages / time.TotalSeconds)}},"clientCpuSecondsPerMillion":{{ClientSeconds() / messages * 1e6:0.00}}}"""
            )
        );
        return 0;
    }

    /// <summary>Processor time of this process, without that of the mock cluster.</summary>
    private static double ClientSeconds()
    {
        using Process self = Process.GetCurrentProcess();
        return self
            .Threads.Cast<ProcessThread>()
            .Where(static one => File.ReadAllText($"/proc/self/task/{one.Id}/comm").Trim() != "rdk:mock")
            .Sum(static one => one.TotalProcessorTime.TotalSeconds);
    }
}
