using Google.Protobuf;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Reads cluster-wide statistics: the activity of consumer groups, their consumers, and the last hour of lag and rates. This class is
/// thread-safe. Failures throw <see cref="GoQueueException"/>.
/// </summary>
public sealed class GoQueueMonitoring
{
    private const string Service = "/goqueue.v1.Monitoring/";

    private readonly ClusterCaller caller;

    internal GoQueueMonitoring(ClusterCaller caller) => this.caller = caller;

    /// <summary>Returns the activity state, lag and rates of the groups, ordered by name. Reads all pages.</summary>
    /// <param name="filter">Selects groups by topic, name or need for attention. Null selects all groups.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<GroupStats>> ListGroupStatsAsync(
        ListGroupStatsRequest? filter = null,
        CancellationToken cancellationToken = default
    )
    {
        ListGroupStatsRequest request = filter?.Clone() ?? new ListGroupStatsRequest();
        List<GroupStats> groups = [];
        do
        {
            ListGroupStatsResponse page = await CallAsync("ListGroupStats", request, ListGroupStatsResponse.Parser, cancellationToken)
                .ConfigureAwait(false);
            groups.AddRange(page.Groups);
            request.PageToken = page.NextPageToken;
        } while (request.PageToken.Length > 0);

        return groups;
    }

    /// <summary>Returns a group's statistics and its consumers. Error code: UnknownGroup.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<ListConsumersResponse> ListConsumersAsync(string group, CancellationToken cancellationToken = default) =>
        CallAsync("ListConsumers", new ListConsumersRequest { Group = group }, ListConsumersResponse.Parser, cancellationToken);

    /// <summary>Returns the offsets and sizes of a topic's partitions. Error code: UnknownTopic.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<ListPartitionStatsResponse> ListPartitionStatsAsync(string topic, CancellationToken cancellationToken = default) =>
        CallAsync(
            "ListPartitionStats",
            new ListPartitionStatsRequest { Topic = topic },
            ListPartitionStatsResponse.Parser,
            cancellationToken
        );

    /// <summary>Returns the last hour of the cluster, oldest first, including byte rates and latencies.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<HistoryPoint>> GetClusterHistoryAsync(CancellationToken cancellationToken = default) =>
        (
            await CallAsync("GetClusterHistory", new GetClusterHistoryRequest(), GetClusterHistoryResponse.Parser, cancellationToken)
                .ConfigureAwait(false)
        ).Points;

    /// <summary>Returns the last hour of a topic, oldest first. Error code: UnknownTopic.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<HistoryPoint>> GetTopicHistoryAsync(string topic, CancellationToken cancellationToken = default) =>
        (
            await CallAsync(
                    "GetTopicHistory",
                    new GetTopicHistoryRequest { Topic = topic },
                    GetTopicHistoryResponse.Parser,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Points;

    /// <summary>Returns the last hour of a group, oldest first. Error code: UnknownGroup.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<HistoryPoint>> GetGroupHistoryAsync(string group, CancellationToken cancellationToken = default) =>
        (
            await CallAsync(
                    "GetGroupHistory",
                    new GetGroupHistoryRequest { Group = group },
                    GetGroupHistoryResponse.Parser,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Points;

    private Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable: true, cancellationToken);
}
