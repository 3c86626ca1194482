using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Bench;

/// <summary>Options shared by the benchmark commands.</summary>
internal sealed class BenchOptions
{
    // One value must fit into the largest batch a topic can allow.
    private const long LargestValue = 60 << 20;

    public Option<string?> Topic { get; } =
        OptionOf.Text("--topic", "Topic to use. It is created if necessary and is kept afterwards. Default: a temporary topic.", "TOPIC");

    public Option<bool> Keep { get; } = OptionOf.Flag("--keep", "Keep the temporary topic after the benchmark.");

    public Option<long?> Partitions { get; } =
        OptionOf.Whole("--partitions", [], "Number of partitions if the topic is created. Default: 3.", "COUNT", 1, 10_000);

    public Option<TopicFlush?> FlushMode { get; } =
        OptionOf.Choice<TopicFlush>(
            "--flush-mode",
            [],
            "Flush mode if the topic is created. Default: flush.",
            ("flush", TopicFlush.Flush),
            ("interval", TopicFlush.Interval),
            ("none", TopicFlush.None)
        );

    public Option<long?> Messages { get; } =
        OptionOf.Whole("--messages", [], "Number of messages to measure.", "COUNT", 1, 100_000_000_000);

    public Option<TimeSpan?> Duration { get; } = OptionOf.Duration("--duration", "How long to measure. Alternative to --messages.");

    public Option<TimeSpan?> WarmUp { get; } =
        OptionOf.Duration("--warm-up", "Warm-up time, which is excluded from the results. Default: 2s.");

    public Option<long?> Size { get; } = OptionOf.Size("--size", "Size of each message value, at least 24 bytes. Default: 1024.");

    public Option<long?> Producers { get; } =
        OptionOf.Whole("--producers", [], "Number of producers, each with its own connection and thread. Default: 1.", "COUNT", 1, 1024);

    public Option<ProducerAcks?> Acks { get; } =
        OptionOf.Choice<ProducerAcks>(
            "--acks",
            [],
            "Acknowledgement level: none, the leader, or all in-sync replicas. Default: all.",
            ("none", ProducerAcks.None),
            ("leader", ProducerAcks.Leader),
            ("all", ProducerAcks.All)
        );

    public Option<CompressionCodec?> Compression { get; } =
        OptionOf.Choice<CompressionCodec>(
            "--compression",
            [],
            "Compression codec for batches. Default: none.",
            ("none", CompressionCodec.None),
            ("gzip", CompressionCodec.Gzip),
            ("snappy", CompressionCodec.Snappy),
            ("lz4", CompressionCodec.Lz4),
            ("zstd", CompressionCodec.Zstd)
        );

    public Option<long?> BatchBytes { get; } = OptionOf.Size("--batch-bytes", "Target batch size. Default: 64KiB.");

    public Option<long?> MaxBatchBytes { get; } =
        OptionOf.Size("--max-batch-bytes", "Maximum size to which a batch grows while earlier batches are pending. Default: 512KiB.");

    public Option<long?> BatchMessages { get; } =
        OptionOf.Whole("--batch-messages", [], "Maximum number of messages per batch. Default: as many as fit.", "COUNT", 1, 1_000_000);

    public Option<TimeSpan?> Linger { get; } =
        OptionOf.Duration("--linger", "How long the producer waits for a batch to fill. Default: 5ms (0 for the latency benchmark).");

    public Option<bool> MessageIds { get; } =
        OptionOf.Flag("--message-ids", "Give every message a unique ID, so that the broker checks for duplicates.");

    public Option<double?> Rate { get; } =
        OptionOf.Rate("--rate", "Send at this fixed rate (open loop). Latency is measured from the scheduled send time.");

    public Option<string?> ProbeFolder { get; } =
        OptionOf.Text("--probe", "Also measure 4 KiB writes with fsync in this directory for 5 s.", "DIR");

    public Option<long?> ServerProcess { get; } =
        OptionOf.Whole("--server-pid", [], "Process ID of a local broker, to report its CPU time and memory.", "PID", 1, int.MaxValue);

    public IEnumerable<Option> OfTopic => [Topic, Keep, Partitions, FlushMode];

    public IEnumerable<Option> OfLoad =>
        [
            Messages,
            Duration,
            WarmUp,
            Size,
            Producers,
            Acks,
            Compression,
            BatchBytes,
            MaxBatchBytes,
            BatchMessages,
            Linger,
            Rate,
            MessageIds,
        ];

    public IEnumerable<Option> OfMachine => [ProbeFolder, ServerProcess];

    public int SizeOf(Session session)
    {
        long size = session.Get(Size) ?? 1024;
        return size is >= StampedPayload.Size and <= LargestValue
            ? (int)size
            : throw CommandFailure.Usage(
                $"--size {size} is out of range",
                $"use between {StampedPayload.Size} bytes (the size of the sequence stamp) and {LargestValue} bytes"
            );
    }

    public TopicConfiguration TopicSettings(Session session)
    {
        // A value larger than the default limit needs a topic that allows it.
        long needed = SizeOf(session) + 1024L;
        return new TopicConfiguration { Flush = session.Get(FlushMode), MaxMessageBytes = needed > 1 << 20 ? (int)needed : null };
    }

    public Task<BenchTopic> OpenTopicAsync(Session session, GoQueueClient client) =>
        BenchTopic.OpenAsync(
            session,
            client,
            session.Get(Topic),
            (int)(session.Get(Partitions) ?? 3),
            TopicSettings(session),
            session.Get(Keep)
        );

    public LoadPlan Plan(Session session, BenchTopic topic, TimeSpan usualDuration, double? usualRate = null)
    {
        session.Exclusive(Messages, Duration);
        return new LoadPlan
        {
            Topic = topic.Name,
            Partitions = topic.Partitions,
            Size = SizeOf(session),
            Producers = (int)(session.Get(Producers) ?? 1),
            Messages = session.Get(Messages),
            Duration = session.Get(Messages) is null ? session.Get(Duration) ?? usualDuration : null,
            Rate = session.Get(Rate) ?? usualRate,
            HasIds = session.Get(MessageIds),
            WarmUp = session.Get(WarmUp) ?? TimeSpan.FromSeconds(2),
        };
    }

    public ProducerOptions ForProducer(Session session, TimeSpan usualLinger)
    {
        int batchBytes = (int)Math.Min(session.Get(BatchBytes) ?? Math.Max(64 << 10, SizeOf(session) + 1024), 64 << 20);
        return new ProducerOptions
        {
            Acks = session.Get(Acks) ?? ProducerAcks.All,
            Compression = session.Get(Compression) ?? CompressionCodec.None,
            BatchBytes = batchBytes,
            MaxBatchBytes = (int)Math.Min(session.Get(MaxBatchBytes) ?? 512 << 10, 64 << 20),
            BatchMessages = (int)(session.Get(BatchMessages) ?? Math.Max(100, batchBytes / StampedPayload.Size)),
            Linger = session.Get(Linger) ?? usualLinger,
        };
    }

    /// <summary>Runs the fsync probe if it was requested.</summary>
    public async Task<FlushProbe?> ProbeAsync(Session session)
    {
        if (session.Get(ProbeFolder) is not { } folder)
        {
            return null;
        }

        session.Notices.Detail($"running the fsync probe in {folder} for {FlushProbe.Length.TotalSeconds} s");
        return await Task.Factory.StartNew(
            () => FlushProbe.Run(folder, FlushProbe.Length, session.Cancel),
            session.Cancel,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }
}
