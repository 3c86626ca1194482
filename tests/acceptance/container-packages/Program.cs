using GoQueue.Client;
using GoQueue.Testcontainers;

using CancellationTokenSource deadline = new(TimeSpan.FromMinutes(3));
using HttpClient http = new();

await using (GoQueueContainer container = new GoQueueContainerBuilder(args[0]).WithSetting("node-id", "custom").Build())
{
    await container.StartAsync(deadline.Token);
    await ExchangeAsync(container.GetConnectionString());
    await http.GetStringAsync(new Uri(container.GetHttpAddress(), "/v1/topics/orders"), deadline.Token);
}

var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
IResourceWithConnectionString broker = builder.AddGoQueue("broker").WithImage(args[0]).WithSetting("node-id", "custom").Resource;
await using DistributedApplication app = builder.Build();
await app.StartAsync(deadline.Token);
ResourceEvent healthy = await app.ResourceNotifications.WaitForResourceHealthyAsync("broker", deadline.Token);
await ExchangeAsync((await broker.GetConnectionStringAsync(deadline.Token))!);
await http.GetStringAsync(healthy.Snapshot.Urls.Single(url => url.DisplayProperties.DisplayName == "Console").Url, deadline.Token);
await app.StopAsync();

async Task ExchangeAsync(string connectionString)
{
    await using GoQueueClient client = GoQueueClient.Connect(connectionString);
    TopicDescription topic = await client.Admin.CreateTopicAsync("orders");
    await using GoQueueProducer producer = client.CreateProducer();
    await producer.SendAsync("orders", ProducerMessage.OfText("ann", "tea"), deadline.Token);
    await using GoQueueGroupConsumer worker = client.CreateGroupConsumer(new() { Group = "billing", Topics = ["orders"] });
    GroupMessage message = await worker.ReadAsync(deadline.Token).FirstAsync();
    await message.AckAsync();
    Console.WriteLine($"{connectionString}: {message.ValueText} from node {topic.Partitions[0].Leader}");
    if (message.ValueText != "tea" || topic.Partitions[0].Leader != "custom")
    {
        throw new InvalidOperationException("expected tea from node custom");
    }
}
