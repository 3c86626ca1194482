using System.Diagnostics;
using Confluent.Kafka;
using GoQueue.Cli.Failures;
using Source = Confluent.Kafka.ConsumeResult<byte[], byte[]>;

namespace GoQueue.Cli.Import;

/// <summary>A read-committed consumer of the Kafka cluster, with bounded buffers and a rate limit. Its methods block.</summary>
internal sealed class SourceReader : IDisposable
{
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxBurst = TimeSpan.FromSeconds(1);

    private readonly IConsumer<byte[], byte[]> consumer;
    private readonly long? bytesPerSecond;
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private TimeSpan throttledUntil;

    public SourceReader(ClientConfig client, long? bytesPerSecond, Action<string> log)
    {
        this.bytesPerSecond = bytesPerSecond;
        ConsumerConfig config = new(client.ToDictionary())
        {
            GroupId = "goqueue-import", // it commits nothing
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Error,
            IsolationLevel = IsolationLevel.ReadCommitted,
            CheckCrcs = true,
        };
        config.QueuedMaxMessagesKbytes ??= 16 << 10;
        config.FetchMaxBytes ??= Math.Max(4 << 20, config.MessageMaxBytes ?? 0);
        config.FetchQueueBackoffMs ??= 10;
        config.FetchWaitMaxMs ??= 100; // a waiting fetch delays the next assignment
        try
        {
            consumer = new ConsumerBuilder<byte[], byte[]>(config).SetLogHandler((_, line) => log(line.Message)).Build();
        }
        catch (InvalidOperationException wrong)
        {
            throw CommandFailure.Usage($"invalid Kafka consumer settings: {wrong.Message}", "remove the property from --kafka-config");
        }
    }

    public void Assign(IEnumerable<TopicPartitionOffset> positions) => consumer.Assign(positions);

    /// <summary>Returns a message or the end of a partition, or null after the timeout.</summary>
    public Source? Poll(TimeSpan timeout)
    {
        if (throttledUntil - clock.Elapsed is { Ticks: > 0 } wait)
        {
            Thread.Sleep(wait < timeout ? wait : timeout);
            if (wait > timeout)
            {
                return null;
            }
        }

        Source? next = consumer.Consume(timeout);
        if (bytesPerSecond > 0 && next is { IsPartitionEOF: false })
        {
            throttledUntil =
                TimeSpan.FromTicks(Math.Max(throttledUntil.Ticks, (clock.Elapsed - MaxBurst).Ticks))
                + TimeSpan.FromSeconds((double)MessageCopy.SizeOf(next) / bytesPerSecond.Value);
        }

        return next;
    }

    /// <summary>Reads one partition from its first message up to an offset, which is excluded.</summary>
    public IEnumerable<Source> Read(TopicPartition partition, long end)
    {
        consumer.Assign(new TopicPartitionOffset(partition, Offset.Beginning));
        while (true)
        {
            TimeSpan timeout = MaxSilence + TimeSpan.FromTicks(Math.Max(0, (throttledUntil - clock.Elapsed).Ticks));
            Source next = Poll(timeout) ?? throw new KafkaException(ErrorCode.Local_TimedOut);
            if (next.IsPartitionEOF || next.Offset >= end)
            {
                yield break;
            }

            yield return next;
            if (next.Offset == end - 1)
            {
                yield break;
            }
        }
    }

    public long StartOf(TopicPartition partition) => consumer.QueryWatermarkOffsets(partition, MaxSilence).Low;

    public void Dispose() => consumer.Dispose();
}
