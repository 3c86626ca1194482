using Google.Protobuf;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client;

/// <summary>
/// Reads node status and manages dynamic settings. Requests and responses are the protocol messages in proto/goqueue/v1/nodes.proto. This
/// class is thread-safe. Failures throw <see cref="GoQueueException"/>. A cancelled token throws <see cref="OperationCanceledException"/>.
/// </summary>
public sealed class GoQueueNodeAdmin
{
    private const string Service = "/goqueue.v1.Nodes/";

    /// <summary>The per-node timeout when querying all nodes, so that a hung node does not block the result.</summary>
    private static readonly TimeSpan PerNodeTimeout = TimeSpan.FromSeconds(10);

    private readonly ClusterCaller caller;
    private readonly GoQueueClusterAdmin cluster;

    internal GoQueueNodeAdmin(ClusterCaller caller, GoQueueClusterAdmin cluster)
    {
        this.caller = caller;
        this.cluster = cluster;
    }

    /// <summary>Lists the settings of one node. Error codes: InvalidArgument, UnknownNode.</summary>
    /// <param name="node">The node id, or null for any node. The response identifies the node.</param>
    /// <param name="keys">The settings to return, or null for all.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<ListSettingsResponse> ListSettingsAsync(
        string? node = null,
        IEnumerable<string>? keys = null,
        CancellationToken cancellationToken = default
    ) => AskAsync(node, "ListSettings", Settings(keys), ListSettingsResponse.Parser, cancellationToken);

    /// <summary>Lists the settings of every node. Each node is queried at its registered address.</summary>
    /// <param name="keys">The settings to return, or null for all.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<IReadOnlyList<NodeAnswer<ListSettingsResponse>>> ListAllSettingsAsync(
        IEnumerable<string>? keys = null,
        CancellationToken cancellationToken = default
    ) => AskAllAsync("ListSettings", Settings(keys), ListSettingsResponse.Parser, static response => response.Node, cancellationToken);

    /// <summary>Atomically sets and unsets settings for all nodes or for one node. Error codes: InvalidArgument, UnknownNode.</summary>
    /// <param name="request">The changes and the node that they apply to.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still take effect.</param>
    public Task<AlterSettingsResponse> AlterSettingsAsync(AlterSettingsRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "AlterSettings", request, AlterSettingsResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>Lists the client connections of every node. Each node is queried at its registered address.</summary>
    /// <param name="limit">The maximum number of connections per node. 0 means 1000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<IReadOnlyList<NodeAnswer<ListConnectionsResponse>>> ListAllConnectionsAsync(
        int limit = 0,
        CancellationToken cancellationToken = default
    ) =>
        AskAllAsync(
            "ListConnections",
            new ListConnectionsRequest { Limit = limit },
            ListConnectionsResponse.Parser,
            static response => response.Node,
            cancellationToken
        );

    /// <summary>Lists the client connections of one node. Error codes: UnknownNode.</summary>
    /// <param name="node">The node id, or null for any node. The response identifies the node.</param>
    /// <param name="limit">The maximum number of connections. 0 means 1000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<ListConnectionsResponse> ListConnectionsAsync(
        string? node = null,
        int limit = 0,
        CancellationToken cancellationToken = default
    ) => AskAsync(node, "ListConnections", new ListConnectionsRequest { Limit = limit }, ListConnectionsResponse.Parser, cancellationToken);

    /// <summary>
    /// Returns every node's activity during the last hour, in ten-second intervals. Each node is queried at its registered address.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<IReadOnlyList<NodeAnswer<GetRatesResponse>>> GetAllRatesAsync(CancellationToken cancellationToken = default) =>
        AskAllAsync("GetRates", new GetRatesRequest(), GetRatesResponse.Parser, static response => response.Node, cancellationToken);

    /// <summary>
    /// Returns the version, threads, metrics and recent log lines of every node. Each node is queried at its registered address.
    /// </summary>
    /// <param name="logLines">The maximum number of log lines per node. 0 means all retained lines.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<IReadOnlyList<NodeAnswer<GetDiagnosticsResponse>>> GetAllDiagnosticsAsync(
        int logLines = 0,
        CancellationToken cancellationToken = default
    ) =>
        AskAllAsync(
            "GetDiagnostics",
            new GetDiagnosticsRequest { LogLines = logLines },
            GetDiagnosticsResponse.Parser,
            static response => response.Node,
            cancellationToken
        );

    private static ListSettingsRequest Settings(IEnumerable<string>? keys)
    {
        ListSettingsRequest request = new();
        request.Keys.AddRange(keys ?? []);
        return request;
    }

    private async Task<T> AskAsync<T>(
        string? node,
        string method,
        IMessage request,
        MessageParser<T> parser,
        CancellationToken cancellationToken
    )
        where T : class, IMessage<T>
    {
        if (node is null)
        {
            return await caller.CallAsync(Service + method, request, parser, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        }

        ListBrokersResponse known = await cluster.ListBrokersAsync(cancellationToken).ConfigureAwait(false);
        Broker? broker = known.Brokers.FirstOrDefault(each => each.Node == node);
        return broker is null
            ? throw new GoQueueException(
                ErrorCode.UnknownNode,
                $"the cluster has no node {node}; its nodes are {string.Join(", ", known.Brokers.Select(each => each.Node))}"
            )
            : await (
                known.Brokers.Count == 1
                    ? AskAsync(null, method, request, parser, cancellationToken) // also works through a forwarded port
                    : AskAtAsync(broker, method, request, parser, cancellationToken)
            ).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<NodeAnswer<T>>> AskAllAsync<T>(
        string method,
        IMessage request,
        MessageParser<T> parser,
        Func<T, string> nodeOf,
        CancellationToken cancellationToken
    )
        where T : class, IMessage<T>
    {
        // The node at the configured address may be unreachable at its registered address.
        T first = await AskAsync(null, method, request, parser, cancellationToken).ConfigureAwait(false);
        NodeAnswer<T> own = new(nodeOf(first), first, null);
        ListBrokersResponse known = await cluster.ListBrokersAsync(cancellationToken).ConfigureAwait(false);
        NodeAnswer<T>[] others = await Task.WhenAll(known.Brokers.Where(broker => broker.Node != own.Node).Select(TryAsync))
            .ConfigureAwait(false);
        return [.. others.Append(own).OrderBy(static response => response.Node, StringComparer.Ordinal)];

        async Task<NodeAnswer<T>> TryAsync(Broker broker)
        {
            using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(PerNodeTimeout);
            try
            {
                return new NodeAnswer<T>(
                    broker.Node,
                    await AskAtAsync(broker, method, request, parser, timeout.Token).ConfigureAwait(false),
                    null
                );
            }
            catch (GoQueueException failure)
            {
                return new NodeAnswer<T>(broker.Node, null, failure);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return new NodeAnswer<T>(
                    broker.Node,
                    null,
                    new GoQueueException(
                        ErrorCode.Timeout,
                        $"no response from {broker.GrpcEndpoint} within {PerNodeTimeout.TotalSeconds} s"
                    )
                );
            }
        }
    }

    private Task<T> AskAtAsync<T>(
        Broker broker,
        string method,
        IMessage request,
        MessageParser<T> parser,
        CancellationToken cancellationToken
    )
        where T : class, IMessage<T> =>
        caller.Nodes.Learn(broker.Node, broker.GrpcEndpoint) is { } address
            ? caller.CallAtAsync(address, Service + method, request, parser, cancellationToken)
            : throw new GoQueueException(ErrorCode.Unreachable, $"node {broker.Node} is registered without a gRPC address");
}
