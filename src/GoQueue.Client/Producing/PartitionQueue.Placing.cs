namespace GoQueue.Client.Producing;

/// <content>What changes when partitions are added to the topic.</content>
internal sealed partial class PartitionQueue
{
    /// <summary>The topic has more partitions than whoever chose this one knew: the message is to be given to another one, perhaps.</summary>
    public static readonly GoQueueException Outdated = new(Core.ErrorCode.PreconditionFailed, "partitions were added to the topic during the send");

    private int knownPartitions; // under the lock
    private int unended;
    private volatile SplitHold? hold;

    /// <summary>Where new sends wait; null when partitions were not added lately. Set under the route's gate.</summary>
    public SplitHold? Hold
    {
        get => hold;
        set => hold = value;
    }

    /// <summary>Some message is not settled and has not left for another partition.</summary>
    public bool HasMessages => Volatile.Read(ref unended) > 0;

    /// <summary>The topic has this partition, after all or still, and so many in all. What was taken when there were fewer goes out at once.</summary>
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

    /// <summary>A batch is settled, or its messages have left.</summary>
    public void Ended() => Interlocked.Decrement(ref unended);

    /// <summary>Takes a message that was refused elsewhere, whatever its size.</summary>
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

    /// <summary>Sends what there is, and lets those who wait for a batch whose messages came here wait for them.</summary>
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
