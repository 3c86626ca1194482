// Sends and consumes one message group of a FIFO queue; see scenario.py. The SDK verifies the MD5 digests of bodies and attributes.
using System.Net;
using Amazon.Runtime;
using Amazon.SQS;
using Amazon.SQS.Model;

using AmazonSQSClient sqs = new(
    new EnvironmentVariablesAWSCredentials(),
    new AmazonSQSConfig { ServiceURL = Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL"), AuthenticationRegion = "us-east-1" }
);
string url = (await RetryAsync(() => sqs.GetQueueUrlAsync(args[0]))).QueueUrl;
await await Task.WhenAny(ConsumeAsync(), SendAsync());

async Task SendAsync()
{
    for (int number = 1; !File.Exists(Environment.GetEnvironmentVariable("STOP_FILE")); number++)
    {
        SendMessageRequest request = new(url, $"{number}")
        {
            MessageGroupId = "group",
            MessageDeduplicationId = $"{number}",
            MessageAttributes = new()
            {
                ["text"] = new() { DataType = "String", StringValue = "caf\u00e9" },
                ["count"] = new() { DataType = "Number.int", StringValue = $"{number}" },
                ["bytes"] = new() { DataType = "Binary", BinaryValue = new MemoryStream([0, 255]) },
            },
        };
        SendMessageResponse first = await RetryAsync(() => sqs.SendMessageAsync(request));
        SendMessageResponse duplicate = await RetryAsync(() => sqs.SendMessageAsync(request));
        if (duplicate.SequenceNumber != first.SequenceNumber)
        {
            throw new InvalidOperationException($"message {number} is at {first.SequenceNumber} and at {duplicate.SequenceNumber}");
        }

        Console.WriteLine($"sent {number}");
        await Task.Delay(100);
    }

    Console.WriteLine("stopped");
    await Task.Delay(Timeout.Infinite);
}

async Task ConsumeAsync()
{
    ReceiveMessageRequest request = new(url)
    {
        MaxNumberOfMessages = 10,
        WaitTimeSeconds = 20,
        MessageAttributeNames = ["All"],
    };
    while (true)
    {
        try
        {
            foreach (Message message in (await RetryAsync(() => sqs.ReceiveMessageAsync(request))).Messages ?? [])
            {
                Console.WriteLine($"done {message.MessageAttributes["count"].StringValue}");
                await RetryAsync(() => sqs.DeleteMessageAsync(url, message.ReceiptHandle));
            }
        }
        catch (AmazonSQSException expired) when (expired.ErrorCode == "InvalidParameterValue")
        {
            // The visibility timeout ended during the failover, so the queue redelivers the message and those after it.
        }
    }
}

// Continues after the SDK's own retries, which a failover can outlast.
static async Task<T> RetryAsync<T>(Func<Task<T>> call)
{
    while (true)
    {
        try
        {
            return await call();
        }
        catch (Exception error)
            when (error
                    is HttpRequestException
                        or System.Net.Sockets.SocketException
                        or IOException
                        or AmazonServiceException { StatusCode: HttpStatusCode.ServiceUnavailable }
            )
        {
            await Task.Delay(100);
        }
    }
}
