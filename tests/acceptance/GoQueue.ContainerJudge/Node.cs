using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;

namespace GoQueue.ContainerJudge;

/// <summary>A container of the image, and REST through its published port.</summary>
internal sealed class Node(IContainer container) : IAsyncDisposable
{
    private const int RestPort = 8080;

    public IContainer Container { get; } = container;

    private HttpClient Http { get; set; } = new();

    /// <summary>What a user would give to <c>docker run</c>: the image, a published port, time to stop, and what the test adds.</summary>
    public static ContainerBuilder Of(string image) =>
        new ContainerBuilder(image)
            .WithPortBinding(RestPort, assignRandomHostPort: true)
            .WithCreateParameterModifier(static asked => asked.StopTimeout = TimeSpan.FromSeconds(40));

    /// <summary>Starts or restarts it, and waits until its own health check passes.</summary>
    public async Task StartAsync()
    {
        await Container.StartAsync();
        Http.Dispose();
        Http = new HttpClient
        {
            BaseAddress = new Uri($"http://127.0.0.1:{Container.GetMappedPublicPort(RestPort)}"),
            Timeout = TimeSpan.FromSeconds(30),
        };
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(2));
        while ((await Container.ExecAsync(["/opt/goqueue/goqueue-server", "--check-ready"], limit.Token)).ExitCode != 0)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), limit.Token);
        }
    }

    public async Task CreateTopicAsync(string name, int replicas)
    {
        using HttpResponseMessage answer = await Http.PostAsJsonAsync(
            "/v1/topics",
            new
            {
                name,
                partitions = 1,
                replicationFactor = replicas,
            }
        );
        Expect.That(
            answer.StatusCode == HttpStatusCode.Created,
            $"a topic was made: {answer.StatusCode} {await answer.Content.ReadAsStringAsync()}"
        );
    }

    /// <returns>The status; other than 200 nothing was acknowledged.</returns>
    public async Task<HttpStatusCode> PublishAsync(string topic, string value)
    {
        using HttpResponseMessage answer = await Http.PostAsJsonAsync($"/v1/topics/{topic}/publish", new { value });
        return answer.StatusCode;
    }

    /// <summary>All values of the topic's only partition.</summary>
    public async Task<List<string>> ReadAsync(string topic)
    {
        List<string> values = [];
        while (true)
        {
            JsonNode page = await Http.GetFromJsonAsync<JsonNode>(
                $"/v1/topics/{topic}/partitions/0/messages?offset={values.Count}&limit=1000"
            ) ?? throw new InvalidDataException("an empty answer");
            JsonArray messages = page["messages"]!.AsArray();
            if (messages.Count == 0)
            {
                return values;
            }

            values.AddRange(messages.Select(static message => (string)message!["value"]!));
        }
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Container.DisposeAsync();
    }
}
