// Brighter creates an SNS topic, subscribes a queue, publishes events and consumes them; see scenario.py. usage: BrighterClient QUEUE
using System.Net;
using Amazon;
using Amazon.Runtime;
using Paramore.Brighter;
using Paramore.Brighter.MessagingGateway.AWSSQS;

RoutingKey topic = new("order-events");
AWSMessagingGatewayConnection connection = new(new EnvironmentVariablesAWSCredentials(), RegionEndpoint.USEast1, static config =>
    config.ServiceURL = Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL")
);
SqsSubscription subscription = new(
    new SubscriptionName(args[0]),
    new ChannelName(args[0]),
    ChannelType.PubSub,
    topic,
    typeof(Event),
    bufferSize: 10,
    messagePumpType: MessagePumpType.Proactor,
    queueAttributes: new SqsAttributes(lockTimeout: TimeSpan.FromSeconds(5))
);
IAmAChannelAsync channel = await new ChannelFactory(connection).CreateAsyncChannelAsync(subscription);
IAmAProducerRegistry producers = await new SnsProducerRegistryFactory(connection, [new SnsPublication { Topic = topic }]).CreateAsync();
await await Task.WhenAny(ConsumeAsync(), PublishAsync());

async Task PublishAsync()
{
    for (int number = 1; !File.Exists(Environment.GetEnvironmentVariable("STOP_FILE")); number++)
    {
        Message message = new(new MessageHeader(Id.Random(), topic, MessageType.MT_EVENT), new MessageBody($"{number}"));
        await RetryAsync(() => producers.LookupAsyncBy(topic).SendAsync(message));
        Console.WriteLine($"sent {number}");
        await Task.Delay(100);
    }

    Console.WriteLine("stopped");
    await Task.Delay(Timeout.Infinite);
}

async Task ConsumeAsync()
{
    while (true)
    {
        await RetryAsync(async () =>
        {
            Message message = await channel.ReceiveAsync(TimeSpan.FromSeconds(1));
            if (message.Header.MessageType == MessageType.MT_EVENT)
            {
                Console.WriteLine($"done {message.Body.Value}");
                await channel.AcknowledgeAsync(message);
            }
        });
    }
}

// Continues after the SDK's own retries, which a failover can outlast.
static async Task RetryAsync(Func<Task> call)
{
    while (true)
    {
        try
        {
            await call();
            return;
        }
        catch (Exception error) when (IsUnavailable(error))
        {
            await Task.Delay(100);
        }
    }
}

static bool IsUnavailable(Exception? error) =>
    error
        is HttpRequestException
            or System.Net.Sockets.SocketException
            or IOException
            or AmazonServiceException { StatusCode: HttpStatusCode.ServiceUnavailable }
    || (error is not null && IsUnavailable(error.InnerException));
