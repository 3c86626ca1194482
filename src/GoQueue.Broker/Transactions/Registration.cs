using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Threading;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// A transaction's registration at one partition leader. Queues writes in order until the coordinator accepts the partition. A write that
/// bypassed the registration could open a transaction that never gets a marker (docs/internals/rules.md T4).
/// </summary>
internal sealed class Registration(
    ProducerIdentity transaction,
    LeaderEpoch leadership,
    TimeSpan began,
    TransactionStorageQuota quota,
    TaskObserver tasks
)
{
    private const int MaxWaiting = 1000;

    private readonly Lock gate = new();
    private readonly Queue<(PublishRequest Request, TaskCompletionSource<PublishReceipt> Answer)> waiting = new();
    private readonly TaskCompletionSource<Error> outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SortedSet<GroupId> groups = [];
    private Error rejection; // written before isDone
    private volatile bool isDone;

    public LeaderEpoch Leadership => leadership;

    public ProducerIdentity Transaction => transaction;

    /// <summary>The monotonic time of the first write.</summary>
    public TimeSpan Began => began;

    /// <summary>Whether the transaction has been, or is being, reported to its coordinator as open.</summary>
    public bool IsReported { get; set; }

    /// <summary>The consumer groups that the transaction affects.</summary>
    public IReadOnlyCollection<GroupId> Groups
    {
        get
        {
            lock (gate)
            {
                return [.. groups];
            }
        }
    }

    /// <summary>Completes with None if the transaction may write to the partition.</summary>
    public Task<Error> Outcome => outcome.Task;

    public void Add(GroupId group)
    {
        lock (gate)
        {
            groups.Add(group);
        }
    }

    public bool IsOf(ProducerIdentity other, LeaderEpoch epoch) => transaction == other && leadership == epoch;

    /// <summary>Returns whether this transaction is newer than the given one, whose write arrived late.</summary>
    public bool IsNewerThan(ProducerIdentity other, LeaderEpoch epoch) => transaction.Epoch > other.Epoch && leadership == epoch;

    public ValueTask<PublishReceipt> PublishAsync(PartitionLoop partition, in PublishRequest request)
    {
        if (!isDone)
        {
            lock (gate)
            {
                if (!isDone && waiting.Count == MaxWaiting)
                {
                    request.Batch.Release();
                    return new(
                        PublishReceipt.Refused(
                            ErrorCode.Overloaded,
                            $"{MaxWaiting} batches of producer {transaction.Id} are already waiting for the transaction coordinator"
                        )
                    );
                }

                if (!isDone)
                {
                    TaskCompletionSource<PublishReceipt> response = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    waiting.Enqueue((request, response));
                    return request.Acks == Acks.None
                        ? new(new PublishReceipt(default, Offset.None, UnixMillis.None, 0, Flushed: false))
                        : new(response.Task);
                }
            }
        }

        return PublishNow(partition, request);
    }

    /// <summary>Applies the coordinator's response by publishing or rejecting the queued batches.</summary>
    public void End(PartitionLoop partition, Error error)
    {
        lock (gate)
        {
            rejection = error;
            while (waiting.TryDequeue(out (PublishRequest Request, TaskCompletionSource<PublishReceipt> Answer) one))
            {
                tasks.Observe(CompleteAsync(PublishNow(partition, one.Request), one.Answer), "publishing a transactional batch");
            }

            isDone = true;
        }

        outcome.SetResult(error);
    }

    private ValueTask<PublishReceipt> PublishNow(PartitionLoop partition, in PublishRequest request)
    {
        Error error = rejection.Code == ErrorCode.None ? quota.Check(request.Partition.Topic, transaction.Id) : rejection;
        if (error.Code == ErrorCode.None)
        {
            bool isRepublished = quota.IsInternal(transaction.Id);
            return partition.Publish(request.Batch, request.Acks, leadership, request.Since, request.KnownPartitions, isRepublished);
        }

        request.Batch.Release();
        return new(new PublishReceipt(error, Offset.None, UnixMillis.None, 0, Flushed: false));
    }

    private static async Task CompleteAsync(ValueTask<PublishReceipt> published, TaskCompletionSource<PublishReceipt> response) =>
        response.SetResult(await published);
}
