using System.Globalization;
using GoQueue.PeerLoad;

// The loads that `make bench` puts on other brokers, with messages of 1 KiB.
const string Usage = """
    usage: GoQueue.PeerLoad nats|rabbitmq PORT SECONDS                        prints confirmed messages per second
           GoQueue.PeerLoad redis-paced PORT RATE WARM_UP_SECONDS SECONDS     prints the median latency in milliseconds
           GoQueue.PeerLoad redis-queue|rabbitmq-queue PORT WORKERS MESSAGES  prints acknowledged messages per second
    """;

int[] numbers = [.. args.Skip(1).Select(static text => int.Parse(text, CultureInfo.InvariantCulture))];
double? result = (args.FirstOrDefault(), numbers) switch
{
    ("nats" or "rabbitmq", [int port, int seconds]) => await PublishAsync(args[0], port, seconds),
    ("redis-paced", [int port, int rate, int warmUp, int seconds]) => await RedisLoads.PublishAsync(port, rate, warmUp, seconds),
    ("redis-queue", [int port, int workers, int messages]) => await RedisLoads.ConsumeAsync(port, workers, messages),
    ("rabbitmq-queue", [int port, int workers, int messages]) => await RabbitQueueLoad.ConsumeAsync(port, workers, messages),
    _ => null,
};
if (result is null)
{
    Console.Error.WriteLine(Usage);
    return 2;
}

Console.WriteLine(result.Value.ToString(CultureInfo.InvariantCulture));
return 0;

static async Task<double> PublishAsync(string broker, int port, int seconds)
{
    await using IPeer peer = broker is "nats" ? await NatsPeer.ConnectAsync(port) : await RabbitPeer.ConnectAsync(port);
    return await Load.MeasureAsync(peer, TimeSpan.FromSeconds(seconds));
}
