#:project ../../../src/GoQueue.Client/GoQueue.Client.csproj
#:property PublishAot=false
// Awaits one send of 1 KiB at a time. Prints the sends per second with default options, and then with Linger = 0.
// usage: enqueue GRPC_PORT TOPIC SECONDS
using System.Diagnostics;
using System.Globalization;
using GoQueue.Client;

await using GoQueueClient client = GoQueueClient.Connect(new GoQueueClientOptions { Address = $"127.0.0.1:{args[0]}" });
await using GoQueueProducer usual = client.CreateProducer();
await using GoQueueProducer eager = client.CreateProducer(new ProducerOptions { Linger = TimeSpan.Zero });
ProducerMessage message = ProducerMessage.OfText(null, new string('x', 1024));
int seconds = int.Parse(args[2], CultureInfo.InvariantCulture);

// The producers take turns of 100 ms, after a warm-up of one second each.
int[] sent = new int[2];
for (int turn = -20; turn < 20 * seconds; turn++)
{
    for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalMilliseconds < 100; )
    {
        await ((turn & 1) == 0 ? usual : eager).SendAsync(args[1], message);
        sent[turn & 1] += turn >= 0 ? 1 : 0;
    }
}

Console.WriteLine($"{sent[0] / seconds} {sent[1] / seconds}");
