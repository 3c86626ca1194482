using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Transactions;

/// <summary>The way of markers to one partition: those of all transactions that end while some are on their way go together in the next request.</summary>
internal sealed class MarkerLane(TopicPartition partition, IPartitionRoutes routes, CancellationToken stopping)
{
    private const int MaxTogether = 1000;

    private readonly Lock gate = new();
    private readonly Queue<Batch> waiting = new();
    private bool isSending;

    /// <summary>None when the partition has the marker for good. Codes: those of the operation.</summary>
    public Task<Error> SendAsync(EndOrder order)
    {
        Batch mine;
        lock (gate)
        {
            if (waiting.Count == 0 || waiting.Last().Orders.Count >= MaxTogether)
            {
                waiting.Enqueue(new Batch([], new(TaskCreationOptions.RunContinuationsAsynchronously)));
            }

            mine = waiting.Last();
            mine.Orders.Add(order);
            if (isSending)
            {
                return mine.Answer.Task;
            }

            isSending = true;
        }

        _ = SendAllAsync();
        return mine.Answer.Task;
    }

    /// <summary>Never fails: whoever waits gets the failure.</summary>
    private async Task SendAllAsync()
    {
        await Task.Yield(); // one decision ends many transactions: their markers go together
        while (Take() is { } batch)
        {
            try
            {
                using OperationReply reply = await routes.OperateAsync(partition, EndOrder.ToOperation(batch.Orders), stopping);
                batch.Answer.SetResult(reply.Error);
            }
            catch (Exception failure)
            {
                batch.Answer.SetResult(new Error(failure is OperationCanceledException ? ErrorCode.ShuttingDown : ErrorCode.Internal, failure.Message));
            }
        }
    }

    private Batch? Take()
    {
        lock (gate)
        {
            isSending = waiting.TryDequeue(out Batch? batch);
            return batch;
        }
    }

    private sealed record Batch(List<EndOrder> Orders, TaskCompletionSource<Error> Answer);
}
