using GoQueue.Core;

namespace GoQueue.Broker.Transactions;

/// <summary>Classifies the errors of the transactions in which the broker itself moves messages.</summary>
internal static class OwnTransactions
{
    /// <summary>Returns whether a new leader, a timeout or an operator has ended the transaction. The next one can succeed.</summary>
    public static bool IsInterrupted(ErrorCode code) =>
        code is ErrorCode.InvalidProducerEpoch or ErrorCode.TransactionEnded or ErrorCode.UnknownTransaction or ErrorCode.UnknownProducer;

    /// <summary>Makes an interruption retriable. A client would take the original code for the end of its own transaction.</summary>
    public static Error ForClient(Error error) =>
        IsInterrupted(error.Code)
            ? new Error(ErrorCode.OutcomeUnknown, "a leader change or a timeout has interrupted the move to the dead-letter topic; retry")
            : error;
}
