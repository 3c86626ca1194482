using GoQueue.Core;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Transactions;

/// <summary>
/// Maps errors of transaction requests. Clients interpret codes differently; these codes trigger the correct recovery in all of them.
/// </summary>
internal static class TransactionErrors
{
    /// <param name="knowsProducerFenced">Whether the request version has the error PRODUCER_FENCED (KIP-588).</param>
    public static KafkaError ToTransactionError(this ErrorCode code, bool knowsProducerFenced = false) =>
        code switch
        {
            ErrorCode.ConcurrentTransactions => KafkaError.ConcurrentTransactions,
            ErrorCode.InvalidProducerEpoch when knowsProducerFenced => KafkaError.ProducerFenced,
            ErrorCode.InvalidArgument => KafkaError.InvalidRequest,
            _ => ErrorCodes.IsRetriable(code) || code == ErrorCode.OutcomeUnknown ? KafkaError.CoordinatorNotAvailable : code.ToKafka(),
        };
}
