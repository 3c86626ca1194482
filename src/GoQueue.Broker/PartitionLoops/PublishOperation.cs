using System.Collections.Concurrent;
using System.Threading.Tasks.Sources;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// A batch being processed by a partition loop, and the pooled completion source for its response. Continuations run on the thread pool,
/// except for a <see cref="PublishCallback"/>.
/// </summary>
internal sealed class PublishOperation : IValueTaskSource<PublishReceipt>
{
    private const int MaxPooled = 16_384;
    private static readonly ConcurrentQueue<PublishOperation> Pool = new();

    private ManualResetValueTaskSourceCore<PublishReceipt> source;
    private bool awaited;
    private (BrokerMetrics? Metrics, TopicId Topic, TimeProvider Time, long Started) timing;

    private PublishOperation() { }

    /// <summary>The batch; this operation owns one reference until <see cref="Complete"/>.</summary>
    public SharedBuffer Batch { get; private set; } = null!;

    public Acks Acks { get; private set; }

    /// <summary>
    /// The leader epoch that decided these state records or registered this transaction. The batch is rejected in any other epoch. None
    /// allows any epoch.
    /// </summary>
    public LeaderEpoch DecidedIn { get; private set; } = LeaderEpoch.None;

    /// <summary>See <see cref="PublishRequest"/>.</summary>
    public short Since { get; set; } = -1;

    /// <summary>See <see cref="PublishRequest"/>.</summary>
    public int KnownPartitions { get; set; }

    /// <summary>The message ids for deduplication, or null. Owned by this operation until <see cref="Complete"/>.</summary>
    public BatchIds? Ids { get; private set; }

    /// <summary>The ids that previous owners of the keys have stored, or null; see <see cref="MovedMessageIds"/>.</summary>
    public Dictionary<IdHash, DeduplicatedMessage>? Moved { get; set; }

    /// <summary>None unless the topic is traced.</summary>
    public UnixMillis ReceivedAt { get; set; } = UnixMillis.None;

    /// <summary>The positions of the records in the batch. Set only if the topic is traced.</summary>
    public RecordPlaces Places { get; set; }

    /// <summary>The response to return after the wait. The loop sets it when it sequences the batch.</summary>
    public PublishReceipt Receipt { get; set; }

    /// <summary>The response waits until all records below this offset are committed, or durable on the leader for acks=leader.</summary>
    public Offset WaitsFor { get; set; }

    /// <summary>Whether the batch is appended; false for a duplicate.</summary>
    public bool IsNew { get; set; }

    /// <summary>Whether the batch adds messages, and therefore may not use the disk reserve.</summary>
    public bool HasMessages { get; set; }

    /// <summary>Whether a message has a TTL; null for a batch that the broker has built.</summary>
    public bool? HasTtl { get; set; }

    /// <summary>Whether no consumer waits for this record, so that it can wait briefly for the commit of the next write.</summary>
    public bool SharesCommit { get; set; }

    public static PublishOperation Rent(SharedBuffer batch, Acks acks, LeaderEpoch? decidedIn = null, BatchIds? ids = null)
    {
        if (!Pool.TryDequeue(out PublishOperation? operation))
        {
            operation = new PublishOperation();
        }

        operation.Batch = batch;
        operation.Acks = acks;
        operation.DecidedIn = decidedIn ?? LeaderEpoch.None;
        operation.Ids = ids;
        operation.awaited = acks != Acks.None;
        return operation;
    }

    /// <summary>Records the time from now until a successful completion, or an error that no client awaits.</summary>
    public PublishOperation Measured(BrokerMetrics metrics, TopicId topic, TimeProvider time)
    {
        timing = (metrics, topic, time, time.GetTimestamp());
        return this;
    }

    /// <summary>Returns the response task, which must be awaited exactly once. Do not call for acks=none.</summary>
    public ValueTask<PublishReceipt> AsValueTask() => new(this, source.Version);

    /// <summary>Replaces the batch to write. Takes ownership of one reference.</summary>
    public void Replace(SharedBuffer batch)
    {
        Batch.Release();
        Batch = batch;
        Places = default;
    }

    /// <summary>Releases the batch and completes the response. Call exactly once.</summary>
    public void Complete(in PublishReceipt receipt)
    {
        if (receipt.IsOk)
        {
            timing.Metrics?.Monitoring.PublishLatency.Record(timing.Time.GetElapsedTime(timing.Started));
        }
        else if (!awaited)
        {
            timing.Metrics?.Publishes.Rejected(timing.Topic, receipt.Error.Code);
        }

        timing = default;
        Batch.Release();
        Batch = null!;
        Ids?.Dispose();
        Ids = null;
        if (awaited)
        {
            source.SetResult(receipt);
        }
        else
        {
            Return();
        }
    }

    PublishReceipt IValueTaskSource<PublishReceipt>.GetResult(short token)
    {
        PublishReceipt receipt = source.GetResult(token);
        Return();
        return receipt;
    }

    ValueTaskSourceStatus IValueTaskSource<PublishReceipt>.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource<PublishReceipt>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    )
    {
        source.RunContinuationsAsynchronously = state is not Action { Target: PublishCallback };
        source.OnCompleted(continuation, state, token, flags);
    }

    private void Return()
    {
        source.Reset();
        Receipt = default;
        WaitsFor = Offset.None;
        IsNew = false;
        HasMessages = false;
        HasTtl = null;
        SharesCommit = false;
        ReceivedAt = UnixMillis.None;
        Places = default;
        Since = -1;
        KnownPartitions = 0;
        Moved = null;
        if (Pool.Count < MaxPooled)
        {
            Pool.Enqueue(this);
        }
    }
}
