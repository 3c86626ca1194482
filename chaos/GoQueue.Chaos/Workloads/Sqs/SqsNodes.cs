using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Workloads.Sqs;

/// <summary>Sends each request of the SQS JSON protocol once, unsigned, to a random node. Thread-safe.</summary>
/// <param name="addresses">Returns the current addresses of the SQS listeners.</param>
internal sealed class SqsNodes(Rest rest, Func<IReadOnlyList<Uri>> addresses)
{
    /// <summary>The maximum number of messages in one request.</summary>
    public const int MaxBatch = 10;

    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(8);

    public static SqsNodes Of(Cluster cluster) => new(cluster.Rest, () => [.. cluster.Nodes.Select(static node => node.Ports.SqsAddress)]);

    /// <param name="queue">The queue whose URL is added to the parameters; null for none.</param>
    public async Task<SqsResult> CallAsync(string action, string? queue, IReadOnlyDictionary<string, object> parameters)
    {
        Uri node = AnyNode();
        Dictionary<string, object> body = new(parameters);
        if (queue is not null)
        {
            body["QueueUrl"] = new Uri(node, $"/000000000000/{queue}").AbsoluteUri;
        }

        using HttpRequestMessage request = new(HttpMethod.Post, node);
        request.Headers.Add("X-Amz-Target", $"AmazonSQS.{action}");
        request.Content = JsonContent.Create(body, new MediaTypeHeaderValue("application/x-amz-json-1.0"), JsonSerializerOptions.Default);
        await request.Content.LoadIntoBufferAsync(CancellationToken.None); // AWS SDKs send a Content-Length
        return SqsResult.Of(await rest.SendAsync(request, RequestTimeout, CancellationToken.None));
    }

    /// <summary>Sends a request of the SNS Query protocol.</summary>
    /// <param name="invocation">The same for all attempts of one call.</param>
    public async Task<SqsResult> CallSnsAsync(string action, Dictionary<string, string> parameters, string invocation)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, AnyNode());
        request.Headers.Add("amz-sdk-invocation-id", invocation);
        request.Content = new FormUrlEncodedContent([new("Action", action), .. parameters]);
        return SqsResult.Of(await rest.SendAsync(request, RequestTimeout, CancellationToken.None));
    }

    /// <summary>Calls the action for one entry, or its batch variant for several. Returns one result per entry.</summary>
    public async Task<SqsResult[]> CallForEachAsync(string action, string queue, IReadOnlyList<Dictionary<string, object>> entries)
    {
        if (entries.Count == 1)
        {
            return [await CallAsync(action, queue, entries[0])];
        }

        object[] numbered = [.. entries.Select(static (entry, index) => new Dictionary<string, object>(entry) { ["Id"] = $"{index}" })];
        SqsResult batch = await CallAsync($"{action}Batch", queue, new Dictionary<string, object> { ["Entries"] = numbered });
        return [.. Enumerable.Range(0, entries.Count).Select(index => batch.Entry($"{index}"))];
    }

    private Uri AnyNode()
    {
        IReadOnlyList<Uri> nodes = addresses();
        return nodes[Random.Shared.Next(nodes.Count)];
    }
}
