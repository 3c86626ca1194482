using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>
/// Forwards the batches of one publish stream to their leaders. A partition has one forwarded batch in flight at a time, because retried
/// peer calls can overtake each other. Only the stream's reader calls it.
/// </summary>
internal sealed class StreamForwarder(IPartitionRoutes routes)
{
    private readonly Dictionary<TopicPartition, Task<PublishReceipt>> lastForwarded = [];

    /// <summary>Takes ownership of the batch.</summary>
    public ValueTask<PublishReceipt> PublishAsync(in PublishRequest request)
    {
        bool isBusy = lastForwarded.Remove(request.Partition, out Task<PublishReceipt>? previous) && !previous.IsCompleted;
        if (!isBusy && routes.LeadsHere(request.Partition))
        {
            return routes.Local.PublishAsync(request);
        }

        Task<PublishReceipt> forwarded = ForwardAsync(isBusy ? previous : null, request);
        lastForwarded[request.Partition] = forwarded;
        return new ValueTask<PublishReceipt>(forwarded);
    }

    private async Task<PublishReceipt> ForwardAsync(Task<PublishReceipt>? previous, PublishRequest request)
    {
        if (previous is not null && await previous is { IsOk: false } failed && ErrorCodes.IsRetriable(failed.Error.Code))
        {
            request.Batch.Release(); // Storing this batch would put it ahead of the client's retry of the earlier one.
            return PublishReceipt.Refused(ErrorCode.NotLeader, "an earlier batch of this partition could not be forwarded");
        }

        return await routes.PublishAsync(request);
    }
}
