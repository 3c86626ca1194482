using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;

namespace GoQueue.Harness.Clusters;

/// <summary>A node's REST response.</summary>
/// <param name="Status">The HTTP status; 0 if there was no response.</param>
/// <param name="Body">Undefined when there was none or it was not JSON.</param>
internal sealed record NodeRestResponse(int Status, JsonElement Body)
{
    /// <summary>Whether no connection was established, so that the node certainly received nothing. Set only for single attempts.</summary>
    public bool IsUnsent { get; init; }

    public bool IsOk => Status is >= 200 and < 300;

    /// <summary>The error code, or <c>NO_ANSWER</c> if there was no response.</summary>
    public string Code => Status == 0 ? "NO_ANSWER" : Text("code") ?? $"HTTP_{Status}";

    public string? Text(string name) =>
        Body.ValueKind == JsonValueKind.Object
        && Body.TryGetProperty(name, out JsonElement value)
        && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;

    public override string ToString() => Status == 0 ? "no answer" : $"{Status} {Body}";
}

/// <summary>
/// A plain HTTP client for nodes. Connection failures are returned as results and not thrown, because nodes are often down deliberately.
/// </summary>
/// <param name="reusesConnections">
/// False: every request is a <see cref="SingleAttempt"/>, and <see cref="NodeRestResponse.IsUnsent"/> can be known.
/// </param>
internal sealed class Rest(bool reusesConnections) : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, ConcurrentStack<SingleAttempt>> idle = new();

    private readonly HttpClient http = new(
        new SocketsHttpHandler
        {
            ConnectTimeout = ConnectTimeout,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(5),
            SslOptions = ClusterAccess.Tls(),
        }
    )
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>Whether single attempts keep their connections. A TLS handshake for each request would overload a small machine.</summary>
    public bool PoolsAttempts { get; init; } = ClusterAccess.IsEncrypted;

    public Task<NodeRestResponse> GetAsync(Node node, string path, CancellationToken cancellationToken) =>
        SendAsync(node, HttpMethod.Get, path, null, WaitTimeout, cancellationToken);

    public Task<NodeRestResponse> PostAsync(Node node, string path, object body, CancellationToken cancellationToken) =>
        SendAsync(node, HttpMethod.Post, path, body, WaitTimeout, cancellationToken);

    public Task<NodeRestResponse> SendAsync(
        Node node,
        HttpMethod method,
        string path,
        object? body,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) => SendAsync(node.Ports.HttpAddress, method, path, body, timeout, cancellationToken);

    public async Task<NodeRestResponse> SendAsync(
        Uri address,
        HttpMethod method,
        string path,
        object? body,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using HttpRequestMessage request = new(method, new Uri(address, path));
        request.Headers.Authorization = ClusterAccess.Authorization();
        request.Content = body is null ? null : JsonContent.Create(body, options: JsonSerializerOptions.Web);
        return await SendAsync(request, timeout, cancellationToken);
    }

    /// <summary>Sends the request unchanged.</summary>
    public async Task<NodeRestResponse> SendAsync(HttpRequestMessage request, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        ConcurrentStack<SingleAttempt> pool = idle.GetOrAdd(request.RequestUri!.Authority, static _ => new());
        SingleAttempt? attempt =
            reusesConnections ? null
            : pool.TryPop(out SingleAttempt? kept) ? kept
            : new SingleAttempt(ConnectTimeout);
        try
        {
            using HttpResponseMessage response = await (
                attempt is null ? http.SendAsync(request, limit.Token) : attempt.SendAsync(request, limit.Token)
            );
            byte[] bytes = await response.Content.ReadAsByteArrayAsync(limit.Token);
            if (attempt is not null && PoolsAttempts)
            {
                pool.Push(attempt);
                attempt = null;
            }

            return new NodeRestResponse((int)response.StatusCode, Parse(bytes));
        }
        catch (Exception failure)
            when (failure is HttpRequestException or SocketException or IOException
                || (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            )
        {
            return new NodeRestResponse(0, default) { IsUnsent = attempt?.MayHaveSent == false };
        }
        finally
        {
            attempt?.Dispose();
        }
    }

    /// <summary>Returns the value of an unlabeled metric, or null if it is missing or the node does not respond.</summary>
    public async Task<double?> MetricAsync(Node node, string name, CancellationToken cancellationToken)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(WaitTimeout);
        try
        {
            string text = await http.GetStringAsync(new Uri(node.Ports.MetricsAddress, "/metrics"), limit.Token);
            string? line = text.Split('\n')
                .FirstOrDefault(line =>
                    line.StartsWith(name + ' ', StringComparison.Ordinal) || line.StartsWith(name + '{', StringComparison.Ordinal)
                );
            return line is null
                ? null
                : double.Parse(line[(line.LastIndexOf(' ') + 1)..], System.Globalization.CultureInfo.InvariantCulture);
        }
        catch (Exception failure)
            when (failure is HttpRequestException or SocketException or IOException
                || (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            )
        {
            return null;
        }
    }

    public void Dispose()
    {
        http.Dispose();
        foreach (SingleAttempt attempt in idle.Values.SelectMany(static pool => pool))
        {
            attempt.Dispose();
        }
    }

    private static JsonElement Parse(byte[] bytes)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(bytes);
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            return default;
        }
    }
}
