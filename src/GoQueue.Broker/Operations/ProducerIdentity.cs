using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>What an idempotent producer writes into its batches.</summary>
public readonly record struct ProducerIdentity(ProducerId Id, short Epoch);
