using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>Sends each REST request once, to a random node. Thread-safe.</summary>
/// <param name="addresses">Returns the current node addresses.</param>
internal sealed class AnyNode(Rest rest, Func<IReadOnlyList<Uri>> addresses)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(8);

    public Task<NodeRestResponse> PostAsync(string path, object body) => SendAsync(HttpMethod.Post, path, body);

    public Task<NodeRestResponse> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    public Task<NodeRestResponse> SendAsync(HttpMethod method, string path, object? body)
    {
        IReadOnlyList<Uri> nodes = addresses();
        return rest.SendAsync(nodes[Random.Shared.Next(nodes.Count)], method, path, body, WaitTimeout, CancellationToken.None);
    }
}
