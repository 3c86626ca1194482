using GoQueue.Client.Transport;

namespace GoQueue.Client.Producing;

/// <summary>
/// A publish loop's connection to one node: the call, the unsent frames and the outstanding batches. Opened on demand and accessed only by
/// the loop.
/// </summary>
internal sealed class PublishLink(Uri address, GrpcChannel channel) : IDisposable
{
    public Uri Address => address;

    public GrpcChannel Channel => channel;

    /// <summary>The active call, or null.</summary>
    public PublishCall? Call { get; set; }

    /// <summary>What goes out with the next write.</summary>
    public FrameBuffer Frames { get; } = new();

    /// <summary>Batches by correlation ID. A null value means that the leader changed and the response is to be ignored.</summary>
    public Dictionary<ulong, ProducerBatch?> Outstanding { get; } = [];

    /// <summary>Partitions that have something to send and wait until this can be written to. They count as scheduled.</summary>
    public Queue<PartitionQueue> Blocked { get; } = new();

    /// <summary>Whether there is data to send, so that a call must be opened.</summary>
    public bool IsWanted { get; set; }

    public long ConnectAt { get; set; }

    public int ConnectFailures { get; set; }

    public bool CanWrite => Call is { CanWrite: true };

    /// <summary>Discards the state of an ended call and starts the reconnect backoff.</summary>
    public void Reset(long now, GoQueueClientOptions options)
    {
        Frames.Clear();
        Outstanding.Clear();
        ConnectFailures++;
        ConnectAt = now + Backoff.After(ConnectFailures, options).Ticks;
    }

    /// <summary>Removes a partition from the blocked queue. Returns false if it was not there.</summary>
    public bool Unblock(PartitionQueue partition)
    {
        bool found = false;
        for (int looks = Blocked.Count; looks > 0; looks--)
        {
            PartitionQueue waiting = Blocked.Dequeue();
            if (waiting == partition)
            {
                found = true;
            }
            else
            {
                Blocked.Enqueue(waiting);
            }
        }

        return found;
    }

    public void Dispose()
    {
        Frames.Dispose();
        channel.Dispose();
    }

    /// <summary>A direct link is abandoned when the leader changes. A forwarding link must detect a frozen node itself.</summary>
    public static PublishLink Open(Uri target, ProducerContext context)
    {
        bool failsFast = Transport.ForwardingAddress.Matches(target) && context.Nodes.HasAlternative;
        return new PublishLink(target, new Transport.GrpcChannel(context.Client, target, failsFast));
    }
}
