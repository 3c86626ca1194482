using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>Sends each REST request once, to a random node. Thread-safe.</summary>
/// <param name="addresses">Returns the current node addresses.</param>
internal sealed class AnyNode(Rest rest, Func<IReadOnlyList<Uri>> addresses)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    public Task<RestAnswer> PostAsync(string path, object body) => SendAsync(HttpMethod.Post, path, body);

    public Task<RestAnswer> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    public Task<RestAnswer> SendAsync(HttpMethod method, string path, object? body)
    {
        IReadOnlyList<Uri> nodes = addresses();
        return rest.SendAsync(nodes[Random.Shared.Next(nodes.Count)], method, path, body, Patience, CancellationToken.None);
    }
}
