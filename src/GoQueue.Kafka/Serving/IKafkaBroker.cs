using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Kafka.Serving;

/// <summary>What Kafka clients are served from: the same operations as those of the other interfaces.</summary>
public interface IKafkaBroker
{
    /// <summary>The asked node.</summary>
    NodeId Self { get; }

    /// <summary>It takes requests: not before it has recovered, and not while it stops.</summary>
    bool IsServing { get; }

    /// <summary>Cancelled when the node begins to stop: whoever waits answers now.</summary>
    CancellationToken Stopping { get; }

    /// <summary>The newest metadata applied here.</summary>
    MetadataImage Image { get; }

    /// <summary>The next image after that version.</summary>
    ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken);

    /// <summary>Of a topic that is made without saying how many.</summary>
    int DefaultPartitions { get; }

    /// <summary>What the asked node has on its disk.</summary>
    NodeStorage Storage();

    ITopicRequests Topics { get; }

    /// <summary>Only what this node leads; clients go to the leaders themselves.</summary>
    IPartitionRequests Partitions { get; }

    IProducerRequests Producers { get; }

    IGroupRequests Groups { get; }

    ITransactionRequests Transactions { get; }

    /// <summary>Where Kafka clients reach a node; null when it has no such listener.</summary>
    Endpoint? AddressOf(BrokerImage broker);
}
