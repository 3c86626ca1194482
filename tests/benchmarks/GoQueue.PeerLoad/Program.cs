using System.Globalization;
using GoQueue.PeerLoad;

// The load of `make bench BENCH=peers` on brokers of others: messages of 1 KiB as fast as they are confirmed.
// usage: GoQueue.PeerLoad nats|rabbitmq PORT [SECONDS]      prints the messages confirmed in a second
if (args.Length < 2)
{
    Console.Error.WriteLine("usage: GoQueue.PeerLoad nats|rabbitmq PORT [SECONDS]");
    return 2;
}

int port = int.Parse(args[1], CultureInfo.InvariantCulture);
TimeSpan duration = TimeSpan.FromSeconds(args.Length > 2 ? int.Parse(args[2], CultureInfo.InvariantCulture) : 10);
await using IPeer peer = args[0] switch
{
    "nats" => await NatsPeer.ConnectAsync(port),
    "rabbitmq" => await RabbitPeer.ConnectAsync(port),
    _ => throw new ArgumentException($"no load for '{args[0]}'; there is nats and rabbitmq"),
};
long rate = await Load.MeasureAsync(peer, duration);
Console.WriteLine(rate.ToString(CultureInfo.InvariantCulture));
return 0;
