using System.Diagnostics;
using System.Runtime.InteropServices;
using StackExchange.Redis;

namespace GoQueue.PeerLoad;

/// <summary>Loads on one Redis stream that correspond to <c>goqueue bench produce --rate</c> and <c>goqueue bench queue</c>.</summary>
internal static partial class RedisLoads
{
    private const string Name = "bench";
    private const uint ShortestPauseMicroseconds = 100;

    /// <summary>Publishes open loop, and returns the median time in milliseconds from a message's due time to its response.</summary>
    public static async Task<double> PublishAsync(int port, int rate, int warmUpSeconds, int seconds)
    {
        await using ConnectionMultiplexer connection = await ConnectAsync(port);
        IDatabase redis = connection.GetDatabase();
        byte[] message = Load.NewMessage();
        Task<double>[] latencies = new Task<double>[rate * (warmUpSeconds + seconds)];
        await Task.Factory.StartNew(Pace, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return (await Task.WhenAll(latencies)).Skip(rate * warmUpSeconds).Order().ElementAt(rate * seconds / 2);

        void Pace()
        {
            long start = Stopwatch.GetTimestamp();
            for (int i = 0; i < latencies.Length; i++)
            {
                long due = start + (i * Stopwatch.Frequency / rate);
                while (-Stopwatch.GetElapsedTime(due).TotalMicroseconds is > 0 and double left)
                {
                    _ = Sleep(Math.Max((uint)left, ShortestPauseMicroseconds));
                }

                latencies[i] = SendAsync(due);
            }
        }

        async Task<double> SendAsync(long due)
        {
            await redis.StreamAddAsync(Name, "m", message);
            return Stopwatch.GetElapsedTime(due).TotalMilliseconds;
        }
    }

    /// <summary>Fills the stream, and returns the messages that a consumer group receives and acknowledges per second.</summary>
    public static async Task<double> ConsumeAsync(int port, int workers, int messages)
    {
        await using ConnectionMultiplexer connection = await ConnectAsync(port);
        IDatabase redis = connection.GetDatabase();
        byte[] message = Load.NewMessage();
        await redis.StreamCreateConsumerGroupAsync(Name, Name, StreamPosition.Beginning);
        foreach (int[] chunk in Enumerable.Range(0, messages).Chunk(Load.MaxInFlight))
        {
            await Task.WhenAll(chunk.Select(_ => redis.StreamAddAsync(Name, "m", message)));
        }

        long start = Stopwatch.GetTimestamp();
        long acknowledged = (await Task.WhenAll(Enumerable.Range(0, workers).Select(worker => WorkAsync(port, worker)))).Sum();
        return acknowledged == messages
            ? messages / Stopwatch.GetElapsedTime(start).TotalSeconds
            : throw new InvalidOperationException($"{acknowledged} of {messages} messages were acknowledged");
    }

    private static async Task<long> WorkAsync(int port, int worker)
    {
        await using ConnectionMultiplexer connection = await ConnectAsync(port);
        IDatabase redis = connection.GetDatabase();
        List<Task<long>> acknowledgements = [];
        while (await redis.StreamReadGroupAsync(Name, Name, worker, StreamPosition.NewMessages, Load.MaxInFlight) is [_, ..] entries)
        {
            acknowledgements.Add(redis.StreamAcknowledgeAsync(Name, Name, [.. entries.Select(static entry => entry.Id)]));
        }

        return (await Task.WhenAll(acknowledgements)).Sum();
    }

    private static Task<ConnectionMultiplexer> ConnectAsync(int port) =>
        ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},asyncTimeout=60000");

    [LibraryImport("libc", EntryPoint = "usleep")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Sleep(uint microseconds);
}
