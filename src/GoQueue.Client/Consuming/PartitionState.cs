namespace GoQueue.Client.Consuming;

/// <summary>The application's position in one partition. One writer at a time; reads are thread-safe.</summary>
internal sealed class PartitionState(int partition)
{
    private readonly Lock gate = new();
    private long position = -1;
    private ConsumedEpochs epochs = ConsumedEpochs.Empty; // may reach beyond the position
    private long highWatermark = -1;
    private long logStart = -1;

    public int Partition => partition;

    /// <summary>The next offset to hand out; -1 when not known yet.</summary>
    public long Position
    {
        get
        {
            lock (gate)
            {
                return position;
            }
        }
    }

    /// <summary>The leader epoch history before the position.</summary>
    public ConsumedEpochs Trail
    {
        get
        {
            lock (gate)
            {
                return epochs.Before(position);
            }
        }
    }

    /// <summary>Whether the application has received a message. From then on, the position is never reset silently.</summary>
    public bool HasHandedOut { get; private set; }

    /// <summary>Where an enumeration that stops at the end stops; survives a seek.</summary>
    public long? End { get; private set; }

    public PartitionProgress Snapshot()
    {
        lock (gate)
        {
            return new PartitionProgress(partition, position, highWatermark, logStart, epochs.Before(position).LastEpoch);
        }
    }

    public void Started(long at, ConsumedEpochs before, long end, PartitionOffsets offsets)
    {
        lock (gate)
        {
            position = at;
            epochs = before;
            End ??= end;
            highWatermark = offsets.HighWatermark;
            logStart = offsets.LogStart;
        }
    }

    /// <param name="next">The new position.</param>
    /// <param name="read">The leader epoch history, at least up to the new position.</param>
    public void HandedOut(long next, ConsumedEpochs read)
    {
        lock (gate)
        {
            position = next;
            epochs = read;
            HasHandedOut = true;
        }
    }

    public void Jumped(long to, ConsumedEpochs before)
    {
        lock (gate)
        {
            position = to;
            epochs = before;
        }
    }

    /// <summary>Lowers the end offset after a truncation.</summary>
    public void EndsAt(long end)
    {
        lock (gate)
        {
            End = end;
        }
    }

    public void Saw(MessageBatch batch)
    {
        lock (gate)
        {
            highWatermark = batch.HighWatermark;
            logStart = batch.LogStartOffset >= 0 ? batch.LogStartOffset : logStart; // a new leader may not know it yet
        }
    }
}
