using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions.Operations;
using GoQueue.Core;
using GoQueue.Threading;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Batches the transaction markers for one partition. Markers queued while a request is in flight share the next request.
/// </summary>
internal sealed class MarkerBatcher(TopicPartition partition, IPartitionRoutes routes, TaskObserver tasks, CancellationToken stopping)
{
    private const int MaxBatchSize = 1000;

    private readonly Lock gate = new();
    private readonly Queue<Batch> waiting = new();
    private bool isSending;

    /// <summary>Sends a marker. Returns None once it is committed, or the operation's error.</summary>
    public Task<Error> SendAsync(EndOperation operation)
    {
        Batch mine;
        lock (gate)
        {
            if (waiting.Count == 0 || waiting.Last().Orders.Count >= MaxBatchSize)
            {
                waiting.Enqueue(new Batch([], new(TaskCreationOptions.RunContinuationsAsynchronously)));
            }

            mine = waiting.Last();
            mine.Orders.Add(operation);
            if (isSending)
            {
                return mine.Completion.Task;
            }

            isSending = true;
        }

        tasks.Observe(SendAllAsync(), "sending transaction markers");
        return mine.Completion.Task;
    }

    /// <summary>Drains the queue. Never throws; errors go to the waiting callers.</summary>
    private async Task SendAllAsync()
    {
        await Task.Yield(); // one metadata commit ends many transactions; let their markers queue first
        while (Take() is { } batch)
        {
            try
            {
                using OperationReply reply = await routes.OperateAsync(partition, EndOperation.ToOperation(batch.Orders), stopping);
                batch.Completion.SetResult(reply.Error);
            }
            catch (Exception failure)
            {
                tasks.Report(failure, "sending transaction markers");
                batch.Completion.SetResult(
                    new Error(failure is OperationCanceledException ? ErrorCode.ShuttingDown : ErrorCode.Internal, failure.Message)
                );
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

    private sealed record Batch(List<EndOperation> Orders, TaskCompletionSource<Error> Completion);
}
