using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>An idempotent or transactional producer of a partition.</summary>
/// <param name="LastSequence">The sequence number of the last message; -1 if the next batch starts at 0.</param>
/// <param name="TransactionStart">The first offset of the producer's open transaction; None if there is none.</param>
public readonly record struct ActiveProducer(
    ProducerIdentity Identity,
    int LastSequence,
    UnixMillis LastTimestamp,
    Offset TransactionStart
);
