using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Producers;

/// <summary>Identities for idempotent producers.</summary>
public interface IProducerRequests
{
    /// <summary>Allocates a new producer id with epoch 0. Errors: MetadataUnavailable.</summary>
    ValueTask<Result<ProducerIdentity>> InitProducerAsync(CancellationToken cancellationToken);
}
