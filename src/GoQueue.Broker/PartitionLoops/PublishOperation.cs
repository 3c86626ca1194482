using System.Collections.Concurrent;
using System.Threading.Tasks.Sources;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// One batch on its way through a partition loop, and the pooled source of its answer. Continuations run on the thread pool, so that an
/// answer never runs a caller's code on a committer thread.
/// </summary>
internal sealed class PublishOperation : IValueTaskSource<PublishReceipt>
{
    private const int MaxPooled = 16_384;
    private static readonly ConcurrentQueue<PublishOperation> Pool = new();

    private ManualResetValueTaskSourceCore<PublishReceipt> source = new() { RunContinuationsAsynchronously = true };
    private bool awaited;

    private PublishOperation()
    {
    }

    /// <summary>The batch; this operation owns one reference until <see cref="Complete"/>.</summary>
    public SharedBuffer Batch { get; private set; } = null!;

    public Acks Acks { get; private set; }

    /// <summary>Of state records: the leadership that decided them, of a batch in a transaction that which registered it; under another one they are refused. None: any.</summary>
    public LeaderEpoch DecidedIn { get; private set; } = LeaderEpoch.None;

    /// <summary>As of <see cref="PublishRequest"/>.</summary>
    public short Since { get; set; } = -1;

    /// <summary>As of <see cref="PublishRequest"/>.</summary>
    public int KnownPartitions { get; set; }

    /// <summary>Of its messages, by which they are judged; null without. Ours until <see cref="Complete"/>.</summary>
    public BatchIds? Ids { get; private set; }

    /// <summary>None unless the topic is traced.</summary>
    public UnixMillis ReceivedAt { get; set; } = UnixMillis.None;

    /// <summary>None either.</summary>
    public RecordPlaces Places { get; set; }

    /// <summary>Answer once the wait is over; set by the loop when the batch is ordered.</summary>
    public PublishReceipt Receipt { get; set; }

    /// <summary>The answer waits until everything below this is committed (or durable on the leader, for acks leader).</summary>
    public Offset WaitsFor { get; set; }

    /// <summary>The batch goes into the log; false for a recognised repeat.</summary>
    public bool IsNew { get; set; }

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

    /// <summary>The answer; to be awaited exactly once. Not for acks none, which nobody waits for.</summary>
    public ValueTask<PublishReceipt> Answer() => new(this, source.Version);

    /// <summary>This is to be written instead. Takes over one reference.</summary>
    public void Replace(SharedBuffer batch)
    {
        Batch.Release();
        Batch = batch;
        Places = default;
    }

    /// <summary>Releases the batch and gives the answer. Called once.</summary>
    public void Complete(in PublishReceipt receipt)
    {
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

    void IValueTaskSource<PublishReceipt>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);

    private void Return()
    {
        source.Reset();
        Receipt = default;
        WaitsFor = Offset.None;
        IsNew = false;
        ReceivedAt = UnixMillis.None;
        Places = default;
        Since = -1;
        KnownPartitions = 0;
        if (Pool.Count < MaxPooled)
        {
            Pool.Enqueue(this);
        }
    }
}
