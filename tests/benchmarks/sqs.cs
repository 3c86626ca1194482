#:property PublishAot=false
#:property TieredPGO=false
// The loads of the benchmark section `sqs`. Prints the rows of the report.
// usage: sqs.cs SQS_ADDRESS REST_ADDRESS ADMIN_KEY_FILE BROKER_PID SECONDS REPEATS
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

const int Senders = 64;
const int Workers = 16;
const int Batch = 10;
const int ManyPolls = 1_000;
int broker = int.Parse(args[3]);
TimeSpan length = TimeSpan.FromSeconds(int.Parse(args[4]));
TimeSpan warmUp = TimeSpan.FromSeconds(8);
int rounds = int.Parse(args[5]);
string body = new('x', 1024);

RestClient admin = new(args[1], File.ReadAllText(args[2]).Trim());
JsonElement key = await admin.CallAsync(
    "/v1/admin/keys",
    Json(
        new
        {
            user = "load",
            roles = new[] { "producer", "consumer", "operator" },
            aws = true,
        }
    )
);
RestClient rest = new(args[1], key.GetProperty("secret").GetString()!);
SqsClient sqs = new(args[0], key.GetProperty("key").GetProperty("id").GetString()!, key.GetProperty("awsSecret").GetString()!);

await SingleSendsAsync();
await BatchesAsync();
await LongPollsAsync();
await FanOutAsync();
await FifoFanOutAsync();

async Task SingleSendsAsync()
{
    string url = await CreateQueueAndTopicAsync("single");
    byte[] send = Json(new { QueueUrl = url, MessageBody = body });
    byte[] publish = Json(new { value = body });
    Comparison result = await CompareAsync(
        time => SaturateAsync(Senders, time, () => CountAsync(sqs.CallAsync("SendMessage", send))),
        time => SaturateAsync(Senders, time, () => CountAsync(rest.CallAsync("/v1/topics/single-rest/publish", publish)))
    );
    PrintThroughput("SQS: signed single sends", result, $"{Senders} connections");
}

async Task BatchesAsync()
{
    string url = await CreateQueueAndTopicAsync("batches");
    byte[] send = Json(new { QueueUrl = url, Entries = Enumerable.Range(0, Batch).Select(id => new { Id = $"{id}", MessageBody = body }) });
    byte[] receive = Json(
        new
        {
            QueueUrl = url,
            MaxNumberOfMessages = Batch,
            WaitTimeSeconds = 1,
        }
    );
    byte[] publish = Json(new { messages = Enumerable.Repeat(new { value = body }, Batch) });
    byte[] poll = Json(
        new
        {
            topic = "batches-rest",
            max = Batch,
            waitMs = 1000,
        }
    );
    Comparison result = await CompareAsync(
        time => SaturateAsync(Workers, time, OverSqsAsync),
        time => SaturateAsync(Workers, time, OverRestAsync)
    );
    PrintThroughput("SQS: send, receive and delete in batches of ten", result, $"{Workers} connections, durable leases");

    async Task<int> OverSqsAsync()
    {
        await sqs.CallAsync("SendMessageBatch", send);
        string[] handles = Strings(await sqs.CallAsync("ReceiveMessage", receive), "Messages", "ReceiptHandle");
        if (handles.Length > 0)
        {
            var entries = handles.Select(static (handle, id) => new { Id = $"{id}", ReceiptHandle = handle });
            await sqs.CallAsync("DeleteMessageBatch", Json(new { QueueUrl = url, Entries = entries }));
        }

        return handles.Length;
    }

    async Task<int> OverRestAsync()
    {
        await rest.CallAsync("/v1/topics/batches-rest/batch", publish);
        string[] receipts = Strings(await rest.CallAsync("/v1/groups/batches-rest/poll", poll), "messages", "receipt");
        if (receipts.Length > 0)
        {
            await rest.CallAsync("/v1/groups/batches-rest/ack", Json(new { receipts }));
        }

        return receipts.Length;
    }
}

async Task LongPollsAsync()
{
    string many = await CreateQueueAsync("many-polls");
    string one = await CreateQueueAsync("one-poll");
    Comparison result = await CompareAsync(time => PacedAsync(many, ManyPolls, time), time => PacedAsync(one, 1, time));
    Console.WriteLine(
        $"| SQS: broker CPU per message with {ManyPolls:N0} long polls | {result.Ratio(static run => run.CpuMicros, 1, "0.00")} times that with one "
            + $"| at most 1.5 times | {Median(result.First, static run => run.CpuMicros):N0} and {Median(result.Second, static run => run.CpuMicros):N0} µs; "
            + $"one message at a time is sent, received and deleted, at {Median(result.First, static run => run.PerSecond):N0} and "
            + $"{Median(result.Second, static run => run.PerSecond):N0} msg/s |"
    );
}

async Task FanOutAsync()
{
    const int Queues = 10;
    const string Topic = "arn:aws:sns:us-east-1:000000000000:events";
    await sqs.QueryAsync("Action=CreateTopic&Name=events");
    for (int i = 0; i < Queues; i++)
    {
        await CreateQueueAsync($"copy{i}");
        await sqs.QueryAsync($"Action=Subscribe&TopicArn={Topic}&Protocol=sqs&Endpoint=arn:aws:sqs:us-east-1:000000000000:copy{i}");
    }

    byte[] send = Json(new { QueueUrl = await CreateQueueAsync("direct"), MessageBody = body });
    Comparison result = await CompareAsync(
        time => SaturateAsync(1, time, () => CountAsync(sqs.QueryAsync($"Action=Publish&TopicArn={Topic}&Message={body}"))),
        time => SaturateAsync(1, time, () => CountAsync(sqs.CallAsync("SendMessage", send)))
    );
    Console.WriteLine(
        $"| SNS: time of a publish to {Queues} queues | {result.Ratio(static run => 1 / run.PerSecond, 1, "0.0")} times one SendMessage "
            + $"| at most 3 times | {1000 / Median(result.First, static run => run.PerSecond):0.00} and "
            + $"{1000 / Median(result.Second, static run => run.PerSecond):0.00} ms; 1 KiB in an envelope, one request at a time |"
    );
    Console.WriteLine(
        $"| SNS: broker CPU of that publish | {result.Ratio(static run => run.CpuMicros, 1, "0.0")} times one SendMessage | below 10 times "
            + $"| {Median(result.First, static run => run.CpuMicros):N0} and {Median(result.Second, static run => run.CpuMicros):N0} µs |"
    );
}

async Task FifoFanOutAsync()
{
    const int Queues = 10;
    const string Topic = "arn:aws:sns:us-east-1:000000000000:events.fifo";
    await sqs.QueryAsync("Action=CreateTopic&Name=events.fifo&Attributes.entry.1.key=FifoTopic&Attributes.entry.1.value=true");
    for (int i = 0; i < Queues; i++)
    {
        await CreateQueueAsync($"copy{i}.fifo");
        await sqs.QueryAsync($"Action=Subscribe&TopicArn={Topic}&Protocol=sqs&Endpoint=arn:aws:sqs:us-east-1:000000000000:copy{i}.fifo");
    }

    string url = await CreateQueueAsync("direct.fifo");
    Comparison result = await CompareAsync(time => SaturateAsync(1, time, PublishAsync), time => SaturateAsync(1, time, SendAsync));
    Console.WriteLine(
        $"| SNS: time of a FIFO publish to {Queues} queues | {result.Ratio(static run => 1 / run.PerSecond, 1, "0.0")} times one FIFO SendMessage "
            + $"| at most 4 times | {1000 / Median(result.First, static run => run.PerSecond):0.00} and "
            + $"{1000 / Median(result.Second, static run => run.PerSecond):0.00} ms; 1 KiB in an envelope, one request at a time |"
    );
    result = await CompareAsync(time => SaturateAsync(Workers, time, PublishAsync), time => SaturateAsync(1, time, PublishAsync));
    Console.WriteLine(
        $"| SNS: FIFO publishes of {Workers} concurrent message groups | {result.Ratio(static run => run.PerSecond, 1, "0.0")} times the rate of one "
            + $"| above 1 | {Median(result.First, static run => run.PerSecond):N0} and {Median(result.Second, static run => run.PerSecond):N0} publishes/s |"
    );

    Task<int> PublishAsync() =>
        CountAsync(
            sqs.QueryAsync(
                $"Action=Publish&TopicArn={Topic}&MessageGroupId={Guid.NewGuid()}&MessageDeduplicationId={Guid.NewGuid()}&Message={body}"
            )
        );

    Task<int> SendAsync() =>
        CountAsync(
            sqs.CallAsync(
                "SendMessage",
                Json(
                    new
                    {
                        QueueUrl = url,
                        MessageBody = body,
                        MessageGroupId = "a",
                        MessageDeduplicationId = Guid.NewGuid(),
                    }
                )
            )
        );
}

static async Task<int> CountAsync(Task call)
{
    await call;
    return 1;
}

// Sends up to 100 messages per second, each after the previous one is deleted.
async Task<Run> PacedAsync(string url, int polls, TimeSpan time)
{
    byte[] send = Json(new { QueueUrl = url, MessageBody = body });
    byte[] receive = Json(new { QueueUrl = url, WaitTimeSeconds = 20 });
    using CancellationTokenSource stop = new();
    using SemaphoreSlim deleted = new(0);
    Task[] workers = [.. Enumerable.Range(0, polls).Select(_ => WorkAsync())];
    await Task.Delay(TimeSpan.FromSeconds(2)); // these polls connect, and those of the previous run disconnect
    using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(10));
    Task<Run> run = SaturateAsync(1, time, SendAsync);
    await await Task.WhenAny([run, .. workers]); // a worker ends only if it fails
    await stop.CancelAsync();
    await Task.WhenAll(workers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    return await run;

    async Task<int> SendAsync()
    {
        await timer.WaitForNextTickAsync();
        await sqs.CallAsync("SendMessage", send);
        await deleted.WaitAsync();
        return 1;
    }

    async Task WorkAsync()
    {
        while (true)
        {
            foreach (string handle in Strings(await sqs.CallAsync("ReceiveMessage", receive, stop.Token), "Messages", "ReceiptHandle"))
            {
                await sqs.CallAsync("DeleteMessage", Json(new { QueueUrl = url, ReceiptHandle = handle }));
                deleted.Release();
            }
        }
    }
}

async Task<string> CreateQueueAsync(string name)
{
    Dictionary<string, string> attributes = name.EndsWith(".fifo") ? new() { ["FifoQueue"] = "true" } : [];
    return (await sqs.CallAsync("CreateQueue", Json(new { QueueName = name, Attributes = attributes })))
        .GetProperty("QueueUrl")
        .GetString()!;
}

// Also creates NAME-rest: a topic with the settings of the queue's topic, and a group with durable leases.
async Task<string> CreateQueueAndTopicAsync(string queue)
{
    string url = await CreateQueueAsync(queue);
    string name = $"{queue}-rest";
    JsonElement topic = await admin.CallAsync($"/v1/topics/{queue}", null);
    int partitions = topic.GetProperty("partitions").GetArrayLength();
    await admin.CallAsync(
        "/v1/topics",
        Json(
            new
            {
                name,
                partitions,
                settings = topic.GetProperty("settings"),
            }
        )
    );
    await admin.CallAsync("/v1/groups", Json(new { group = name, settings = new { topics = new[] { name }, durableLeases = true } }));
    return url;
}

// The two loads alternate and swap their order in each round, because the speed of a virtual machine drifts.
async Task<Comparison> CompareAsync(Func<TimeSpan, Task<Run>> first, Func<TimeSpan, Task<Run>> second)
{
    await first(warmUp);
    await second(warmUp);
    Comparison result = new([], []);
    (Func<TimeSpan, Task<Run>> Load, List<Run> Runs)[] sides = [(first, result.First), (second, result.Second)];
    for (int round = 0; round < rounds; round++)
    {
        foreach ((Func<TimeSpan, Task<Run>> load, List<Run> runs) in sides)
        {
            runs.Add(await load(length));
        }

        Array.Reverse(sides);
    }

    return result;
}

// Repeats the work on each connection. The work returns the number of messages that it completed.
async Task<Run> SaturateAsync(int connections, TimeSpan time, Func<Task<int>> work)
{
    double cpu = CpuClock.MicrosOf(broker);
    Stopwatch clock = Stopwatch.StartNew();
    int messages = (await Task.WhenAll(Enumerable.Range(0, connections).Select(_ => RepeatAsync()))).Sum();
    return new Run(messages / clock.Elapsed.TotalSeconds, (CpuClock.MicrosOf(broker) - cpu) / messages);

    async Task<int> RepeatAsync()
    {
        int completed = 0;
        while (clock.Elapsed < time)
        {
            completed += await work();
        }

        return completed;
    }
}

static void PrintThroughput(string what, Comparison result, string conditions) =>
    Console.WriteLine(
        $"| {what} | {result.Ratio(static run => run.PerSecond, 100, "0")} % of REST | at least 70 % "
            + $"| {Median(result.First, static run => run.PerSecond):N0} and {Median(result.Second, static run => run.PerSecond):N0} msg/s; "
            + $"broker {Median(result.First, static run => run.CpuMicros):0.0} and {Median(result.Second, static run => run.CpuMicros):0.0} CPU µs per message; "
            + $"1 KiB, one partition, fsync before ack, an API key, {conditions} |"
    );

static double Median(List<Run> runs, Func<Run, double> figure) => runs.Select(figure).Order().ElementAt(runs.Count / 2);

static byte[] Json(object value) => JsonSerializer.SerializeToUtf8Bytes(value);

static string[] Strings(JsonElement response, string list, string field) =>
    response.TryGetProperty(list, out JsonElement items)
        ? [.. items.EnumerateArray().Select(item => item.GetProperty(field).GetString()!)]
        : [];

/// <param name="CpuMicros">The broker's CPU time per message.</param>
internal sealed record Run(double PerSecond, double CpuMicros);

internal sealed record Comparison(List<Run> First, List<Run> Second)
{
    /// <summary>The median and the range of the ratios of the rounds.</summary>
    public string Ratio(Func<Run, double> figure, double scale, string format)
    {
        string[] ratios =
        [
            .. First.Zip(Second, (one, other) => scale * figure(one) / figure(other)).Order().Select(one => one.ToString(format)),
        ];
        return $"{ratios[ratios.Length / 2]} ({ratios[0]} to {ratios[^1]})";
    }
}

internal static class Http
{
    private static readonly HttpClient Client = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Returns the response body. Throws unless the request and all entries of a batch have succeeded.</summary>
    public static async Task<JsonElement> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await Client.SendAsync(request, cancellationToken);
        if (response is { IsSuccessStatusCode: true, Content.Headers.ContentType.MediaType: "text/xml" })
        {
            return default;
        }

        JsonElement body = JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken));
        bool hasFailedEntries = body.TryGetProperty("Failed", out JsonElement failed) && failed.GetArrayLength() > 0;
        return (int)response.StatusCode is 200 or 201 && !hasFailedEntries
            ? body
            : throw new InvalidOperationException($"{request.RequestUri} returned {response.StatusCode}: {body}");
    }
}

internal sealed class RestClient(string address, string key)
{
    private readonly string authorization = $"Bearer {key}";

    /// <param name="body">Null for a GET request.</param>
    public async Task<JsonElement> CallAsync(string path, byte[]? body)
    {
        using HttpRequestMessage request = new(body is null ? HttpMethod.Get : HttpMethod.Post, $"http://{address}{path}");
        request.Headers.TryAddWithoutValidation("Authorization", authorization);
        request.Content = body is null ? null : new ByteArrayContent(body);
        request.Content?.Headers.TryAddWithoutValidation("Content-Type", "application/json");
        return await Http.SendAsync(request, CancellationToken.None);
    }
}

/// <summary>Signs every request with Signature Version 4. Like the AWS SDKs, it derives the signing key once per day.</summary>
internal sealed class SqsClient(string address, string keyId, string secret)
{
    private SigningKey? cached;

    public Task<JsonElement> CallAsync(string action, byte[] body, CancellationToken cancellationToken = default) =>
        SendAsync("sqs", "application/x-amz-json-1.0", ("x-amz-target", $"AmazonSQS.{action}"), body, cancellationToken);

    /// <summary>Calls SNS with the invocation id that an AWS SDK sends. The response is XML, which is not returned.</summary>
    public Task QueryAsync(string form) =>
        SendAsync(
            "sns",
            "application/x-www-form-urlencoded",
            ("amz-sdk-invocation-id", $"{Guid.NewGuid()}"),
            Encoding.UTF8.GetBytes(form),
            default
        );

    private async Task<JsonElement> SendAsync(
        string service,
        string contentType,
        (string Name, string Value) header,
        byte[] body,
        CancellationToken cancellationToken
    )
    {
        string time = DateTime.UtcNow.ToString("yyyyMMdd'T'HHmmss'Z'");
        string scope = $"{time[..8]}/us-east-1/{service}/aws4_request";
        string names = $"content-type;host;x-amz-date;{header.Name}";
        string headers = $"content-type:{contentType}\nhost:{address}\nx-amz-date:{time}\n{header.Name}:{header.Value}\n";
        string canonical = $"POST\n/\n\n{headers}\n{names}\n{Hash(body)}";
        byte[] signature = Mac(KeyOf(scope), $"AWS4-HMAC-SHA256\n{time}\n{scope}\n{Hash(Encoding.UTF8.GetBytes(canonical))}");
        using HttpRequestMessage request = new(HttpMethod.Post, $"http://{address}/") { Content = new ByteArrayContent(body) };
        request.Content.Headers.TryAddWithoutValidation("Content-Type", contentType);
        request.Headers.TryAddWithoutValidation("X-Amz-Date", time);
        request.Headers.TryAddWithoutValidation(header.Name, header.Value);
        request.Headers.TryAddWithoutValidation(
            "Authorization",
            $"AWS4-HMAC-SHA256 Credential={keyId}/{scope}, SignedHeaders={names}, Signature={Convert.ToHexStringLower(signature)}"
        );
        return await Http.SendAsync(request, cancellationToken);
    }

    private static string Hash(byte[] data) => Convert.ToHexStringLower(SHA256.HashData(data));

    private static byte[] Mac(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));

    private byte[] KeyOf(string scope)
    {
        SigningKey? key = cached;
        if (key?.Scope != scope)
        {
            cached = key = new SigningKey(scope, scope.Split('/').Aggregate(Encoding.UTF8.GetBytes($"AWS4{secret}"), Mac));
        }

        return key.Bytes;
    }

    private sealed record SigningKey(string Scope, byte[] Bytes);
}

/// <summary>Reads the CPU time of another process in nanoseconds. The ticks of 10 ms in /proc are too coarse for a light load.</summary>
internal static class CpuClock
{
    public static double MicrosOf(int pid) =>
        clock_getcpuclockid(pid, out int clock) == 0 && clock_gettime(clock, out TimeSpec time) == 0
            ? (time.Seconds * 1e6) + (time.Nanoseconds / 1e3)
            : throw new InvalidOperationException($"cannot read the CPU time of process {pid}");

    [DllImport("libc")]
    private static extern int clock_getcpuclockid(int pid, out int clock);

    [DllImport("libc")]
    private static extern int clock_gettime(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
