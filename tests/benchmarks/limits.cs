#:project ../../src/GoQueue.Client/GoQueue.Client.csproj
#:property PublishAot=false
// The loads of the benchmark section `limits`. Prints one number.
// usage: limits.cs ADDRESSES scan BYTES | rate PER_SECOND SECONDS | keys
using System.Diagnostics;
using GoQueue.Client;
using GoQueue.Core.Records;

await using GoQueueClient client = GoQueueClient.Connect(args[0]);
string topic = string.Join('-', args[1..]);
int[] numbers = [.. args[2..].Select(int.Parse)];
await client.Admin.CreateTopicAsync(topic, 3);
Console.WriteLine(
    args[1] switch
    {
        "scan" => await ScanAsync(numbers[0]),
        "rate" => await RateAsync(numbers[0], numbers[1]),
        _ => await ThrottleKeysAsync(),
    }
);

// Messages scanned per second at 1 % selectivity: the median of five groups.
async Task<double> ScanAsync(int bytes)
{
    const int Messages = 1_000_000;
    await PublishAsync(Messages, bytes);
    List<double> rates = [];
    for (int round = 0; round < 5; round++)
    {
        ConsumerGroupSettings settings = new() { Filter = """headers.region in ["de","fr"] && key.startsWith("b2b-")""" };
        rates.Add(Messages / (await ConsumeAsync($"{topic}-{round}", settings, 1, Messages / 100))[^1]);
    }

    return Math.Round(rates.Order().ElementAt(2));
}

// The delivered rate in percent of the limit, after two seconds of warm-up.
async Task<double> RateAsync(int perSecond, int seconds)
{
    await PublishAsync(perSecond * (seconds + 4), 100);
    double[] times = await ConsumeAsync(topic, new() { Rate = $"{perSecond}/s" }, 6, (perSecond * (seconds + 2)) + 1);
    return Math.Round(100 * seconds / (times[^1] - times[2 * perSecond]), 2);
}

// Leaves 100,000 keys with one throttled message each. The caller measures the broker's memory.
async Task<double> ThrottleKeysAsync()
{
    await PublishAsync(200_000, 10);
    return (await ConsumeAsync(topic, new() { KeyRate = "1/h" }, 1, 100_000)).Length;
}

async Task PublishAsync(int count, int bytes)
{
    await using GoQueueProducer producer = client.CreateProducer();
    RecordHeader[][] regions =
    [
        [RecordHeader.OfText("region", "de")],
        [RecordHeader.OfText("region", "us")],
    ];
    byte[] value = new byte[bytes];
    for (int i = 0; i < count; i++)
    {
        await producer.EnqueueAsync(
            topic,
            ProducerMessage.OfText($"b2b-{i / 2}", null) with
            {
                Value = value,
                Headers = regions[i % 100 == 99 ? 0 : 1],
            }
        );
    }

    await producer.FlushAsync();
}

// Returns the arrival times in seconds.
async Task<double[]> ConsumeAsync(string group, ConsumerGroupSettings settings, int workers, int count)
{
    await client.Groups.CreateAsync(new ConsumerGroupDefinition(group) { Settings = settings with { Topics = [topic] } });
    using CancellationTokenSource done = new(TimeSpan.FromMinutes(10));
    double[] times = new double[count];
    int received = 0;
    Stopwatch clock = Stopwatch.StartNew();
    await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => WorkAsync()));
    return times;

    async Task WorkAsync()
    {
        await using GoQueueGroupConsumer consumer = client.CreateGroupConsumer(
            new GroupConsumerOptions { Group = group, Topics = [topic] }
        );
        try
        {
            await foreach (GroupMessage message in consumer.ReadAsync(done.Token))
            {
                message.Ack();
                int number = Interlocked.Increment(ref received);
                if (number <= count)
                {
                    times[number - 1] = clock.Elapsed.TotalSeconds;
                }

                if (number == count)
                {
                    await done.CancelAsync();
                }
            }
        }
        catch (OperationCanceledException) when (received >= count)
        {
            // All messages have arrived.
        }
    }
}
