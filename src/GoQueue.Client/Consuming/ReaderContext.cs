using System.Collections.Concurrent;
using GoQueue.Client.Topics;
using GoQueue.Client.Transport;

namespace GoQueue.Client.Consuming;

/// <summary>What the readers of one consumer share.</summary>
internal sealed class ReaderContext(
    GoQueueClientOptions client,
    ConsumerOptions options,
    GoQueueAdmin admin,
    TopicCatalog catalog,
    ClusterNodes nodes
) : IDisposable
{
    private readonly ConcurrentDictionary<int, PartitionState> progress = new();
    private readonly ConcurrentDictionary<Uri, GrpcChannel> channels = new();

    public GoQueueClientOptions Client => client;

    public ConsumerOptions Options => options;

    public GoQueueAdmin Admin => admin;

    public TopicCatalog Catalog => catalog;

    public ClusterNodes Nodes => nodes;

    public PrefetchBudget Budget { get; } = new(options.PrefetchBytes);

    public IEnumerable<PartitionState> AllProgress => progress.ToArray().OrderBy(pair => pair.Key).Select(pair => pair.Value);

    public PartitionState Progress(int partition) => progress.GetOrAdd(partition, number => new PartitionState(number));

    /// <summary>The consumer's own connection to that node.</summary>
    public GrpcChannel ChannelTo(Uri address) =>
        channels.GetOrAdd(address, at => new GrpcChannel(client, at, failsFast: ForwardingAddress.Matches(at) && Nodes.HasAlternative));

    public void Dispose()
    {
        foreach (GrpcChannel channel in channels.Values)
        {
            channel.Dispose();
        }
    }
}

/// <summary>
/// An event from a partition reader: a batch, a truncation that the reader recovered from, or its end, with an optional failure.
/// </summary>
internal readonly record struct ReaderEvent(
    PartitionReader Reader,
    MessageBatch? Batch,
    GoQueueException? Failure,
    PassedTruncation? Truncation = null
);

/// <param name="Truncation">The truncation to report to the application.</param>
/// <param name="Left">The leader epoch history that the consumer and the log share.</param>
internal sealed record PassedTruncation(LogTruncation Truncation, ConsumedEpochs Left);
