using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Searches for individual messages, for interactive use and scripts. A search does not consume or lease messages, and does not count as a
/// delivery. Requests and responses are the protocol messages in proto/goqueue/v1/goqueue.proto. This class is thread-safe. Failures throw
/// <see cref="GoQueueException"/>. A cancelled token throws <see cref="OperationCanceledException"/>.
/// </summary>
public sealed class GoQueueMessages : IGoQueueMessages
{
    private readonly ClusterCaller caller;

    internal GoQueueMessages(ClusterCaller caller) => this.caller = caller;

    /// <summary>
    /// Returns matching messages from all partitions of a topic in timestamp order, with their values truncated. A call returns when its
    /// time budget is used up or the response is full. To continue, repeat the request with the returned cursor until the cursor is empty.
    /// Error codes: UnknownTopic, UnknownPartition, InvalidArgument.
    /// </summary>
    /// <param name="request">The topic and the filters.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<SearchMessagesResponse> SearchAsync(SearchMessagesRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync("SearchMessages", request, SearchMessagesResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>
    /// Returns one message with its whole value. Returns null if the message was removed or has expired, or if the offset never held a
    /// message. Error codes: UnknownTopic, UnknownPartition, OffsetOutOfRange.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The partition number.</param>
    /// <param name="offset">The message's offset.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Message?> GetAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default)
    {
        FetchRequest request = new()
        {
            Topic = topic,
            Partition = partition,
            Offset = offset,
            MaxMessages = 1,
        };
        FetchResponse response = await caller
            .CallAsync("Fetch", request, FetchResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);
        return response.Messages.FirstOrDefault(message => message.Offset == offset);
    }
}
