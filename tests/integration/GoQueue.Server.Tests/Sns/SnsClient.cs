using System.Net;
using System.Xml.Linq;
using GoQueue.Server.Tests.Sqs;

namespace GoQueue.Server.Tests.Sns;

/// <summary>Sends SNS requests through an SQS client, which also creates and reads the queues.</summary>
internal sealed record SnsClient(SqsClient Sqs)
{
    public static readonly (string, string) Raw = ("RawMessageDelivery", "true");

    public static string ArnOf(string topic) => $"arn:aws:sns:us-east-1:000000000000:{topic}";

    public static (string, string) RedriveTo(string queue) =>
        ("RedrivePolicy", $$"""{"deadLetterTargetArn":"{{SqsClient.ArnOf(queue)}}"}""");

    /// <summary>Returns the parameters of a batch with these messages.</summary>
    public static (string, string)[] Batch(params string[] messages) =>
        [
            .. messages.SelectMany(
                static (message, i) =>
                    new[]
                    {
                        ($"PublishBatchRequestEntries.member.{i + 1}.Id", $"e{i}"),
                        ($"PublishBatchRequestEntries.member.{i + 1}.Message", message),
                    }
            ),
        ];

    /// <summary>Returns a client whose requests are attempts of one SDK call.</summary>
    public SnsClient Retrying(string invocation) => new(Sqs with { Header = ("amz-sdk-invocation-id", invocation) });

    public async Task<SnsResponse> TryAsync(string action, params (string Name, string Value)[] parameters)
    {
        string form = string.Concat(parameters.Select(static one => $"&{one.Name}={Uri.EscapeDataString(one.Value)}"));
        (HttpStatusCode status, string text) = await (Sqs with { Service = "sns" }).QueryAsync($"Action={action}&Version=2010-03-31{form}");
        return new SnsResponse(status, text);
    }

    public async Task<SnsResponse> CallAsync(string action, params (string Name, string Value)[] parameters)
    {
        SnsResponse response = await TryAsync(action, parameters);
        Assert.True(response.Error is null, $"{action}: {response.Text}");
        return response;
    }

    /// <summary>Returns the name.</summary>
    public async Task<string> CreateAsync(string topic, params (string, string)[] attributes)
    {
        (string, string)[] fifo = topic.EndsWith(".fifo", StringComparison.Ordinal) ? [("FifoTopic", "true")] : [];
        await CallAsync("CreateTopic", [("Name", topic), .. Entries([.. fifo, .. attributes])]);
        return topic;
    }

    public Task<SnsResponse> TrySubscribeAsync(string topic, string queue, params (string, string)[] attributes) =>
        TryAsync(
            "Subscribe",
            [("TopicArn", ArnOf(topic)), ("Protocol", "sqs"), ("Endpoint", SqsClient.ArnOf(queue)), .. Entries(attributes)]
        );

    /// <summary>Creates the queue if necessary, and returns the ARN of the subscription.</summary>
    public async Task<string> SubscribeAsync(string topic, string queue, params (string, string)[] attributes)
    {
        SnsResponse response = await TrySubscribeAsync(topic, await Sqs.CreateAsync(queue), attributes);
        Assert.True(response.Error is null, response.Text);
        return response.All("SubscriptionArn")[0];
    }

    public Task<SnsResponse> TryPublishAsync(string topic, string message, params (string, string)[] parameters) =>
        TryAsync("Publish", [("TopicArn", ArnOf(topic)), ("Message", message), .. parameters]);

    /// <summary>Returns the message id.</summary>
    public async Task<string> PublishAsync(string topic, string message, params (string, string)[] parameters) =>
        (await CallAsync("Publish", [("TopicArn", ArnOf(topic)), ("Message", message), .. parameters])).All("MessageId")[0];

    /// <summary>Publishes one message after the other. A FIFO topic gets one message group, and the bodies decide the deduplication ids.</summary>
    public async Task PublishInOrderAsync(string topic, params string[] messages)
    {
        foreach (string message in messages)
        {
            (string, string)[] fifo = [("MessageGroupId", "g"), ("MessageDeduplicationId", message[^Math.Min(message.Length, 100)..])];
            await PublishAsync(topic, message, topic.EndsWith(".fifo", StringComparison.Ordinal) ? fifo : []);
        }
    }

    /// <summary>Receives and deletes a number of messages.</summary>
    public async Task<List<SqsMessage>> ConsumeAsync(string queue, int count)
    {
        List<SqsMessage> messages = [];
        while (messages.Count < count)
        {
            SqsMessage[] some = await Sqs.ReceiveAsync(queue);
            Assert.NotEmpty(some);
            messages.AddRange(some);
            Assert.All(await Task.WhenAll(some.Select(message => Sqs.DeleteAsync(queue, message))), Assert.Null);
        }

        return messages;
    }

    /// <summary>Receives all visible messages, and returns their bodies, such as "a b".</summary>
    public async Task<string> DrainAsync(string queue)
    {
        List<string> bodies = [];
        while (await Sqs.ReceiveAsync(queue, wait: 0) is [_, ..] some)
        {
            bodies.AddRange(some.Select(static message => message.Body));
        }

        return string.Join(' ', bodies);
    }

    private static IEnumerable<(string, string)> Entries((string Key, string Value)[] attributes) =>
        attributes.SelectMany(
            static (one, i) => new[] { ($"Attributes.entry.{i + 1}.key", one.Key), ($"Attributes.entry.{i + 1}.value", one.Value) }
        );
}

internal sealed record SnsResponse(HttpStatusCode Status, string Text)
{
    public string? Error => Status == HttpStatusCode.OK ? null : All("Code")[0];

    /// <summary>Returns the texts of all elements with a name.</summary>
    public string[] All(string name) =>
        [.. XDocument.Parse(Text).Descendants().Where(element => element.Name.LocalName == name).Select(static element => element.Value)];
}
