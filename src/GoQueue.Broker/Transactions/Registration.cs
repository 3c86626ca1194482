using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// One transaction at one partition's leader. Until its coordinator has said that it may write here, what it writes waits, and keeps its order: a batch that overtook the first one would open
/// something that nobody ever closes (docs/rules.md T4).
/// </summary>
internal sealed class Registration(ProducerIdentity transaction, LeaderEpoch leadership, TimeSpan began, TransactionStorageQuota quota)
{
    private const int MaxWaiting = 1000;

    private readonly Lock gate = new();
    private readonly Queue<(PublishRequest Request, TaskCompletionSource<PublishReceipt> Answer)> waiting = new();
    private readonly TaskCompletionSource<Error> outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SortedSet<GroupId> groups = [];
    private Error refusal; // before isDone
    private volatile bool isDone;

    public LeaderEpoch Leadership => leadership;

    public ProducerIdentity Transaction => transaction;

    /// <summary>When its first write came here, by the clock that never jumps.</summary>
    public TimeSpan Began => began;

    /// <summary>Its coordinator knows, or is being told, that it is open.</summary>
    public bool IsReported { get; set; }

    /// <summary>Groups that the transaction has something to say to.</summary>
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

    /// <summary>None when it may write here.</summary>
    public Task<Error> Outcome => outcome.Task;

    public void Add(GroupId group)
    {
        lock (gate)
        {
            groups.Add(group);
        }
    }

    public bool IsOf(ProducerIdentity other, LeaderEpoch epoch) => transaction == other && leadership == epoch;

    /// <summary>The other one is a late write of an earlier transaction.</summary>
    public bool IsBehind(ProducerIdentity other, LeaderEpoch epoch) => transaction.Epoch > other.Epoch && leadership == epoch;

    public ValueTask<PublishReceipt> PublishAsync(PartitionLoop partition, in PublishRequest request)
    {
        if (!isDone)
        {
            lock (gate)
            {
                if (!isDone && waiting.Count == MaxWaiting)
                {
                    request.Batch.Release();
                    return new(PublishReceipt.Refused(ErrorCode.Overloaded,
                        $"{MaxWaiting} batches of producer {transaction.Id} are already waiting for the transaction coordinator"));
                }

                if (!isDone)
                {
                    TaskCompletionSource<PublishReceipt> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    waiting.Enqueue((request, answer));
                    return request.Acks == Acks.None ? new(new PublishReceipt(default, Offset.None, UnixMillis.None, 0, Flushed: false)) : new(answer.Task);
                }
            }
        }

        return PublishNow(partition, request);
    }

    /// <summary>The coordinator has answered: what waited goes to the partition, or is refused.</summary>
    public void End(PartitionLoop partition, Error refused)
    {
        lock (gate)
        {
            refusal = refused;
            while (waiting.TryDequeue(out (PublishRequest Request, TaskCompletionSource<PublishReceipt> Answer) one))
            {
                _ = AnswerAsync(PublishNow(partition, one.Request), one.Answer);
            }

            isDone = true;
        }

        outcome.SetResult(refused);
    }

    private ValueTask<PublishReceipt> PublishNow(PartitionLoop partition, in PublishRequest request)
    {
        Error error = refusal.Code == ErrorCode.None ? quota.Check(request.Partition.Topic, transaction.Id) : refusal;
        if (error.Code == ErrorCode.None)
        {
            return partition.Publish(request.Batch, request.Acks, leadership, request.Since, request.KnownPartitions);
        }

        request.Batch.Release();
        return new(new PublishReceipt(error, Offset.None, UnixMillis.None, 0, Flushed: false));
    }

    private static async Task AnswerAsync(ValueTask<PublishReceipt> published, TaskCompletionSource<PublishReceipt> answer) => answer.SetResult(await published);
}
