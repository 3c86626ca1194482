#:project ../../src/GoQueue.Client/GoQueue.Client.csproj
#:property PublishAot=false
// The load of the benchmark section `space`. Prints one JSON object.
// usage: space.cs ADDRESSES DATA_DIRECTORY JOBS held | plain
using System.Diagnostics;
using GoQueue.Client;

const string Queue = "jobs";
const int MaxBacklog = 16_000;
long jobs = long.Parse(args[2]);
long finished = 0;
long peakBytes = 0;

await using GoQueueClient client = GoQueueClient.Connect(args[0]);
await client.Admin.CreateTopicAsync(Queue, 1, new TopicConfiguration { KeepUnsettled = true, RetentionBytes = 64 << 20 });
await client.Groups.CreateAsync(new ConsumerGroupDefinition(Queue) { Settings = new() { Topics = [Queue] } });
await using GoQueueProducer producer = client.CreateProducer();
await using GoQueueGroupConsumer consumer = client.CreateGroupConsumer(new GroupConsumerOptions { Group = Queue, Topics = [Queue] });
await producer.SendAsync(Queue, ProducerMessage.OfText("first", "job"));

Stopwatch clock = Stopwatch.StartNew();
Task working = Task.Run(WorkAsync);
Task sampling = Task.Run(SampleAsync);
ProducerMessage job = new(null, new byte[1024]);
for (long sent = 0; sent < jobs && producer.Statistics.Failed == 0; )
{
    for (long end = Math.Min(jobs, Volatile.Read(ref finished) + MaxBacklog); sent < end; sent++)
    {
        await producer.EnqueueAsync(Queue, job);
    }

    await Task.Delay(1);
}

await producer.FlushAsync();
if (producer.Statistics.Failed > 0)
{
    throw new InvalidOperationException($"{producer.Statistics.Failed} enqueues have failed after {finished} jobs");
}

await working;
double rate = jobs / clock.Elapsed.TotalSeconds;
await sampling;
Console.WriteLine($$"""{"messagesPerSecond":{{rate:0}},"peakMiB":{{peakBytes >> 20}},"resends":{{producer.Statistics.Resends}}}""");

async Task WorkAsync()
{
    await foreach (GroupMessage message in consumer.ReadAsync())
    {
        bool isFirst = message.Value?.Length < 1024;
        if (isFirst && args[3] == "held")
        {
            message.Nack(TimeSpan.FromDays(1));
            continue;
        }

        message.Ack();
        if (!isFirst && Interlocked.Increment(ref finished) == jobs)
        {
            await consumer.FlushAsync();
            return;
        }
    }
}

// Counts all files of the partition, including the copies of a running pass.
async Task SampleAsync()
{
    DirectoryInfo partitions = new(Path.Combine(args[1], "partitions"));
    while (!working.IsCompleted)
    {
        peakBytes = Math.Max(
            peakBytes,
            partitions.EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Exists ? file.Length : 0)
        );
        await Task.Delay(50);
    }
}
