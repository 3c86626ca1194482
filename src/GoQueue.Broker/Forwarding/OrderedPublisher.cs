using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Forwarding;

/// <summary>
/// Publishes the batches of one request so that each partition stores them in order. While this node is the leader, the batches are
/// pipelined. Otherwise each batch waits for the response to the previous one, because retried calls can overtake each other.
/// Not thread-safe.
/// </summary>
public sealed class OrderedPublisher(IPartitionRoutes routes)
{
    /// <summary>A request with alternating priorities has one batch per message, which must not overflow the partition's queue.</summary>
    private const int MaxPipelined = 1024;

    private readonly Dictionary<TopicPartition, Run> runs = [];

    /// <summary>Takes ownership of the batch. Call in request order; the responses may be awaited in any order.</summary>
    /// <param name="isLast">No batch of this partition comes after it.</param>
    public async Task<PublishReceipt> PublishAsync(PublishRequest request, bool isLast)
    {
        if (!runs.TryGetValue(request.Partition, out Run? run))
        {
            if (isLast)
            {
                return await routes.PublishAsync(request); // a single batch needs no ordering
            }

            runs.Add(request.Partition, run = new Run());
        }

        run.Last = SubmitAsync(run, run.Last, request, mustDrain: run.Count++ % MaxPipelined == 0);
        return await await run.Last;
    }

    /// <summary>The outer task completes when the batch is submitted, the inner task when its response arrives.</summary>
    private async Task<Task<PublishReceipt>> SubmitAsync(
        Run run,
        Task<Task<PublishReceipt>>? previous,
        PublishRequest request,
        bool mustDrain
    )
    {
        Task<PublishReceipt>? earlier = previous is null ? null : await previous;
        run.IsLocal &= routes.LeadsHere(request.Partition);
        if (
            earlier is not null
            && (mustDrain || !run.IsLocal || earlier.IsCompleted)
            && await earlier is { IsOk: false } failed
            && ErrorCodes.IsRetriable(failed.Error.Code)
        )
        {
            request.Batch.Release(); // storing this batch would put it ahead of the client's retry of the earlier one
            return earlier;
        }

        return run.IsLocal ? routes.Local.PublishAsync(request).AsTask() : routes.PublishAsync(request).AsTask();
    }

    private sealed class Run
    {
        public Task<Task<PublishReceipt>>? Last { get; set; }

        public int Count { get; set; }

        public bool IsLocal { get; set; } = true;
    }
}
