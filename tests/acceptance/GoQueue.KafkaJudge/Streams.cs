using System.Globalization;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

namespace GoQueue.KafkaJudge;

/// <summary>
/// A stream processor (Kafka Streams for .NET): counts messages by the last digit of their value, in transactions. They go through a topic
/// of its own to have that digit as their key, and the counts are kept in another one, from which the next process of the same name has
/// them. Each count comes out once, whatever happens on the way.
/// </summary>
internal static class Streams
{
    public static int Run(string servers, string from, string to, string name, CancellationToken ended)
    {
        StreamConfig<StringSerDes, StringSerDes> config = new()
        {
            ApplicationId = name,
            BootstrapServers = servers,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
            SessionTimeoutMs = 6000,
            HeartbeatIntervalMs = 500,
            Logger = LoggerFactory.Create(static logging =>
                logging.SetMinimumLevel(LogLevel.Information).AddSimpleConsole(static form => form.SingleLine = true)
            ),
        };
        StreamBuilder builder = new();
        builder
            .Stream<string, string>(from)
            .GroupBy((_, value, _) => value[^1..])
            .Count(InMemory.As<string, long, StringSerDes, Int64SerDes>("counts"))
            .ToStream()
            .MapValues((_, count, _) => count.ToString(CultureInfo.InvariantCulture))
            .To<StringSerDes, StringSerDes>(to);
        using KafkaStream stream = new(builder.Build(), config);
        stream.StartAsync(CancellationToken.None).GetAwaiter().GetResult();
        ended.WaitHandle.WaitOne();
        return 0;
    }
}
