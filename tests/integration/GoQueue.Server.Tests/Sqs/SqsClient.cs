using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Metadata.Access;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>Sends SQS requests in the JSON protocol, and signs them if it has a key id.</summary>
internal sealed record SqsClient(TestNode Node, string? KeyId = null, string Secret = "")
{
    private static readonly string[] All = ["All"];

    public string Service { get; init; } = "sqs";

    public TimeSpan ClockOffset { get; init; }

    /// <summary>Replaces the body after the signing.</summary>
    public string? ForgedBody { get; init; }

    /// <summary>An additional header, which is not signed.</summary>
    public (string Name, string Value)? Header { get; init; }

    public Uri Endpoint => new($"http://{Node.Host.Addresses.Sqs}/");

    /// <summary>Returns a client with the AWS form of an API key.</summary>
    public static SqsClient Of(SecureNode node, string? key)
    {
        IServiceProvider services = node.Node.Host.Services;
        string? id = key?[4..16];
        return id is not null && services.GetRequiredService<BrokerPorts>().Image.Access.TryGetKey(id, out AccessKey? stored)
            ? new SqsClient(node.Node, id, services.GetRequiredService<SignatureAuthentication>().SecretOf(stored)!)
            : new SqsClient(node.Node, id);
    }

    public static string ArnOf(string queue) => $"arn:aws:sqs:us-east-1:000000000000:{queue}";

    public static string RedrivePolicy(string target, int receives) =>
        JsonSerializer.Serialize(new { deadLetterTargetArn = ArnOf(target), maxReceiveCount = receives });

    /// <param name="parameters">JSON text, or an object to serialize.</param>
    public async Task<SqsAnswer> TryAsync(string operation, object parameters)
    {
        string body = parameters as string ?? JsonSerializer.Serialize(parameters);
        using HttpRequestMessage request = new(HttpMethod.Post, Endpoint);
        request.Content = new StringContent(ForgedBody ?? body, Encoding.UTF8, "application/x-amz-json-1.0");
        request.Headers.Add("x-amz-target", $"AmazonSQS.{operation}");
        using HttpResponseMessage response = await SendAsync(request, body);
        string? error = response.Headers.TryGetValues("x-amzn-query-error", out IEnumerable<string>? values)
            ? values.Single().Split(';')[0]
            : null;
        Assert.Equal(response.IsSuccessStatusCode, error is null);
        return new SqsAnswer(response.StatusCode, error, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Sends a request of the Query protocol.</summary>
    public async Task<(HttpStatusCode Status, string Text)> QueryAsync(string form, string path = "")
    {
        using HttpRequestMessage request = new(HttpMethod.Post, $"{Endpoint}{path}");
        request.Content = new StringContent(form, Encoding.UTF8, "application/x-www-form-urlencoded");
        using HttpResponseMessage response = await SendAsync(request, form);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<JsonNode> CallAsync(string operation, object parameters)
    {
        SqsAnswer answer = await TryAsync(operation, parameters);
        Assert.True(answer.Error is null, $"{operation}: {answer.Text}");
        return JsonNode.Parse(answer.Text)!;
    }

    /// <summary>Returns the name, which also serves as the URL.</summary>
    public async Task<string> CreateAsync(string name, params (string Name, string Value)[] attributes)
    {
        Dictionary<string, string> all = attributes.ToDictionary(StringComparer.Ordinal);
        if (name.EndsWith(".fifo", StringComparison.Ordinal))
        {
            all["FifoQueue"] = "true";
            all["ContentBasedDeduplication"] = "true";
        }

        await CallAsync("CreateQueue", new { QueueName = name, Attributes = all });
        return name;
    }

    /// <summary>Returns the message id.</summary>
    public async Task<string> SendAsync(string queue, string body, string? group = null) =>
        (string)
            (
                await CallAsync(
                    "SendMessage",
                    new
                    {
                        QueueUrl = queue,
                        MessageBody = body,
                        MessageGroupId = group,
                    }
                )
            )["MessageId"]!;

    public async Task<SqsMessage[]> ReceiveAsync(string queue, int visibility = 600, int wait = 20, int count = 10)
    {
        JsonNode received = await CallAsync(
            "ReceiveMessage",
            new
            {
                QueueUrl = queue,
                VisibilityTimeout = visibility,
                WaitTimeSeconds = wait,
                MaxNumberOfMessages = count,
                AttributeNames = All,
                MessageAttributeNames = All,
            }
        );
        return [.. received["Messages"]?.AsArray().Select(static message => new SqsMessage(message!)) ?? []];
    }

    public async Task<string?> DeleteAsync(string queue, SqsMessage message) =>
        (await TryAsync("DeleteMessage", new { QueueUrl = queue, ReceiptHandle = message.Handle })).Error;

    public async Task<string?> SetVisibilityAsync(string queue, SqsMessage message, int seconds) =>
        (
            await TryAsync(
                "ChangeMessageVisibility",
                new
                {
                    QueueUrl = queue,
                    ReceiptHandle = message.Handle,
                    VisibilityTimeout = seconds,
                }
            )
        ).Error;

    public async Task<JsonNode> AttributesAsync(string queue) =>
        (await CallAsync("GetQueueAttributes", new { QueueUrl = queue, AttributeNames = All }))["Attributes"]!;

    /// <summary>Returns the visible, in-flight and delayed messages, such as "2/1/0".</summary>
    public async Task<string> CountsAsync(string queue)
    {
        JsonNode values = await AttributesAsync(queue);
        return $"{values["ApproximateNumberOfMessages"]}/{values["ApproximateNumberOfMessagesNotVisible"]}/{values["ApproximateNumberOfMessagesDelayed"]}";
    }

    public Task WaitForCountsAsync(string queue, string counts) =>
        Eventually.TrueAsync(async () => await CountsAsync(queue) == counts, $"{queue} has the counts {counts}");

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, string body)
    {
        if (KeyId is not null)
        {
            Sign(request, body);
        }

        if (Header is var (name, value))
        {
            request.Headers.Add(name, value);
        }

        return Node.Http.SendAsync(request);
    }

    private void Sign(HttpRequestMessage request, string body)
    {
        const string Names = "host;x-amz-date;x-amz-target";
        string? target = request.Headers.TryGetValues("x-amz-target", out IEnumerable<string>? values) ? values.Single() : null;
        string time = (DateTime.UtcNow + ClockOffset).ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        string scope = $"{time[..8]}/eu-west-1/{Service}/aws4_request";
        string canonical = $"POST\n/\n\nhost:{Endpoint.Authority}\nx-amz-date:{time}\nx-amz-target:{target}\n\n{Names}\n{Hash(body)}";
        byte[] signature = scope
            .Split('/')
            .Append($"AWS4-HMAC-SHA256\n{time}\n{scope}\n{Hash(canonical)}")
            .Aggregate(Encoding.UTF8.GetBytes($"AWS4{Secret}"), static (key, text) =>
                HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text))
            );
        request.Headers.Add("x-amz-date", time);
        request.Headers.TryAddWithoutValidation(
            "authorization",
            $"AWS4-HMAC-SHA256 Credential={KeyId}/{scope}, SignedHeaders={Names}, Signature={Convert.ToHexStringLower(signature)}"
        );
    }
}

/// <param name="Error">The code in the Query protocol; null for success.</param>
internal sealed record SqsAnswer(HttpStatusCode Status, string? Error, string Text);

internal sealed record SqsMessage(JsonNode Json)
{
    public string Id => (string)Json["MessageId"]!;

    public string Body => (string)Json[nameof(Body)]!;

    public string Handle => (string)Json["ReceiptHandle"]!;

    public string Receives => (string)Json["Attributes"]!["ApproximateReceiveCount"]!;
}

/// <summary>A node with the SQS listener and without authentication.</summary>
public sealed class SqsNode : IAsyncLifetime
{
    internal SqsClient Client { get; private set; } = null!;

    public async Task InitializeAsync() => Client = new SqsClient(await TestNode.StartAsync(["sqs-port=0"]));

    public Task DisposeAsync() => Client.Node.DisposeAsync().AsTask();
}
