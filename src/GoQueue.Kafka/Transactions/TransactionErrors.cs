using GoQueue.Core;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Transactions;

/// <summary>
/// Maps errors of transaction requests. Clients interpret codes differently; these codes trigger the correct recovery in all of them.
/// </summary>
internal static class TransactionErrors
{
    public static KafkaError ToTransactionError(this ErrorCode code) =>
        code switch
        {
            ErrorCode.ConcurrentTransactions => KafkaError.ConcurrentTransactions,
            ErrorCode.UnknownProducer => KafkaError.InvalidProducerIdMapping, // the client aborts and re-initializes its producer ID (KIP-360)
            ErrorCode.InvalidArgument => KafkaError.InvalidRequest,
            _ => ErrorCodes.IsRetriable(code) || code == ErrorCode.OutcomeUnknown ? KafkaError.CoordinatorNotAvailable : code.ToKafka(),
        };
}
