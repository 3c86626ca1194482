using GoQueue.Client.Topics;
using GoQueue.Client.Transport;

namespace GoQueue.Client.Producing;

/// <summary>What the parts of one producer share.</summary>
internal sealed class ProducerContext(
    GoQueueClientOptions client,
    ProducerOptions options,
    GoQueueAdmin admin,
    TopicCatalog catalog,
    ClusterNodes nodes
)
{
    private int waitingSends;
    private int draftHolds;
    private volatile ProducerTransaction? transaction;

    public GoQueueClientOptions Client => client;

    public ProducerOptions Options => options;

    public GoQueueAdmin Admin => admin;

    public TopicCatalog Catalog => catalog;

    public ClusterNodes Nodes => nodes;

    public ClientClock Clock { get; } = new(client.Time);

    public MemoryBudget Memory { get; } = new(options.BufferBytes);

    public BuilderPool Builders { get; } = new();

    public DeliverySource.Pool Sources { get; } = new();

    /// <summary>The number of sends waiting for buffer space or metadata, across all topics.</summary>
    public int WaitingSends => Volatile.Read(ref waitingSends);

    public void CountWaiting(int change) => Interlocked.Add(ref waitingSends, change);

    public ProducerCounters Counters { get; } = new();

    /// <summary>The current transaction, or null. It changes only while no messages are pending.</summary>
    public ProducerTransaction? Transaction
    {
        get => transaction;
        set => transaction = value;
    }

    /// <summary>Whether batches are held open while a caller enqueues a list of messages.</summary>
    public bool HoldsDrafts => Volatile.Read(ref draftHolds) > 0;

    /// <summary>Raised when a hold ends.</summary>
    public event Action? DraftsReleased;

    /// <summary>Holds batches open until the result is disposed. Do not wait in between.</summary>
    public DraftHold HoldDrafts()
    {
        Interlocked.Increment(ref draftHolds);
        return new DraftHold(this);
    }

    /// <summary>Keeps the default linger time from ending early while several messages are appended.</summary>
    public DraftHold KeepLingering(int messages) => options.SendsWhenIdle && messages > 1 ? HoldDrafts() : default;

    internal readonly struct DraftHold(ProducerContext? context) : IDisposable
    {
        public void Dispose()
        {
            if (context is not null)
            {
                Interlocked.Decrement(ref context.draftHolds);
                context.DraftsReleased?.Invoke();
            }
        }
    }
}
