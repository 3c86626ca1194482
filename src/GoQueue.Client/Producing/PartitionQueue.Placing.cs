namespace GoQueue.Client.Producing;

/// <content>What changes when partitions are added to the topic.</content>
internal sealed partial class PartitionQueue
{
    /// <summary>Signals that the partition was chosen with an outdated partition count, so the message must be routed again.</summary>
    public static readonly GoQueueException Outdated = new(
        Core.ErrorCode.PreconditionFailed,
        "partitions were added to the topic during the send"
    );

    private int knownPartitions; // guarded by gate
    private int unended;
    private volatile SplitHold? hold;

    /// <summary>Holds new sends after partitions were added; otherwise null. Set under the route's lock.</summary>
    public SplitHold? Hold
    {
        get => hold;
        set => hold = value;
    }

    /// <summary>Some message is not settled and has not left for another partition.</summary>
    public bool HasMessages => PendingBatches > 0;

    /// <summary>The number of batches that are open, queued, in flight or awaiting rerouting.</summary>
    public int PendingBatches => Volatile.Read(ref unended);

    /// <summary>
    /// Marks the partition as existing and updates the partition count. Batches routed with a lower count are closed immediately.
    /// </summary>
    public void Accept(int partitions)
    {
        lock (gate)
        {
            gone = null;
            if (partitions > knownPartitions)
            {
                CloseDrafts();
                knownPartitions = partitions;
            }
        }
    }

    /// <summary>Called when a batch is settled or its messages have been rerouted.</summary>
    public void Ended() => Interlocked.Decrement(ref unended);

    /// <summary>Accepts a rerouted message regardless of its size.</summary>
    public void TakeOver(in MisplacedMessage message, Core.Records.PriorityLane lane)
    {
        lock (gate)
        {
            ref ProducerBatch? draft = ref DraftOf(lane);
            if (draft is not null && !draft.TryTake(message, context.Options.BatchBytes))
            {
                Close(ref draft);
            }

            if (draft is null)
            {
                draft = new ProducerBatch(this, lane, knownPartitions, context.Clock.Ticks, context);
                Interlocked.Increment(ref unended);
                draft.TryTake(message, int.MaxValue);
                loop.DraftOpened(draft);
            }
        }
    }

    /// <summary>Closes the open batches, and makes the flushes of a rerouted batch wait for this partition's batches.</summary>
    public void SendFor(FlushWaiter? waiter)
    {
        lock (gate)
        {
            CloseDrafts();
            foreach (ProducerBatch batch in closed)
            {
                waiter?.WaitAlsoFor(batch);
            }
        }
    }
}
