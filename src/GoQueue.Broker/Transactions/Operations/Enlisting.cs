using GoQueue.Broker.Operations;

namespace GoQueue.Broker.Transactions.Operations;

internal static class Enlisting
{
    /// <summary>The operation as part of the transaction; as it is without one.</summary>
    public static PartitionOperation In(this PartitionOperation operation, ProducerIdentity? transaction) =>
        transaction is { } one ? new Enlistment(one, operation).ToOperation() : operation;
}
