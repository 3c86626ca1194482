using Google.Protobuf;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Queries message traces, which record what happened to a message, when, where and why. <see cref="TopicConfiguration.Tracing"/>
/// determines which messages are traced; failures are always traced. Each method makes one call to any node within
/// <see cref="GoQueueClientOptions.RequestTimeout"/>. This class is thread-safe. Failures throw <see cref="GoQueueException"/>.
/// </summary>
public sealed class GoQueueTraces : IGoQueueTraces
{
    private const string Service = "/goqueue.v1.Traces/";

    private readonly ClusterCaller caller;

    internal GoQueueTraces(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>
    /// Returns the messages of one trace, oldest first. Empty if nothing was recorded or the trace is no longer retained.
    /// </summary>
    /// <param name="traceId">32 lower-case hexadecimal digits, from a message's traceparent or from a response.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TraceReport> GetAsync(string traceId, CancellationToken cancellationToken = default)
    {
        TracesGetResponse found = await CallAsync(
                "Get",
                new TracesGetRequest { TraceId = traceId },
                TracesGetResponse.Parser,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new TraceReport([.. found.Messages.Select(RecordedMessage.Of)], [.. found.SilentNodes]);
    }

    /// <summary>
    /// Returns the trace of the message at an offset, or null if nothing was recorded or the trace is no longer retained.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The partition number.</param>
    /// <param name="offset">Offset of the message.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<RecordedMessage?> GetAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default) =>
        (
            await SearchAsync(
                    new TraceSearch
                    {
                        Topic = topic,
                        Partition = partition,
                        Offset = offset,
                        Limit = 1,
                    },
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Messages
            is [var only, ..]
            ? only
            : null;

    /// <summary>Searches message traces, newest first.</summary>
    /// <param name="search">The filters, all of which must match.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TraceReport> SearchAsync(TraceSearch search, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(search);
        TracesSearchRequest request = new()
        {
            Topic = search.Topic ?? string.Empty,
            Key = search.Key ?? string.Empty,
            FromMs = search.From?.ToUnixTimeMilliseconds() ?? 0,
            ToMs = search.To?.ToUnixTimeMilliseconds() ?? 0,
            Status = search.Status is { } status ? (Contracts.V1.MessageStatus)(status + 1) : Contracts.V1.MessageStatus.Unspecified,
            MinDurationMs = (long)search.MinDuration.TotalMilliseconds,
            Limit = search.Limit,
        };
        if (search.Partition is { } partition)
        {
            request.Partition = partition;
        }

        if (search.Offset is { } offset)
        {
            request.Offset = offset;
        }

        TracesSearchResponse found = await CallAsync("Search", request, TracesSearchResponse.Parser, cancellationToken)
            .ConfigureAwait(false);
        return new TraceReport([.. found.Messages.Select(RecordedMessage.Of)], [.. found.SilentNodes]);
    }

    /// <summary>Reports how many trace events each node has recorded and dropped.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<TraceStatistics>> DescribeAsync(CancellationToken cancellationToken = default) =>
        [
            .. (
                await CallAsync("Describe", new TracesDescribeRequest(), TracesDescribeResponse.Parser, cancellationToken)
                    .ConfigureAwait(false)
            ).Nodes.Select(static node => new TraceStatistics(
                node.Node,
                node.IsKnown,
                node.Bytes,
                node.MaxBytes,
                node.Recorded,
                node.Dropped,
                node.OldestMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(node.OldestMs)
            )),
        ];

    private Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable: true, cancellationToken);
}
