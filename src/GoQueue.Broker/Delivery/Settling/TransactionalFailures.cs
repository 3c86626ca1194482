using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>
/// Builds the records of a nack or a reject in a client's transaction. A final failure is stored as a rejection, so that every leader
/// dead-letters the message after the commit. If the next leader may lack the message, the transaction itself writes the dead letter.
/// </summary>
internal sealed class TransactionalFailures(DeliveryState state, MessageEnder ender)
{
    public async ValueTask<Result<SharedBuffer>> BuildAsync(PendingChange change, SettleOperation request)
    {
        List<Func<SharedBuffer>> records = [];
        FailureCause cause = request.Settlement == Settlement.Reject ? FailureCause.Rejection : FailureCause.Nack;
        foreach (MessageRun run in change.Runs)
        {
            MessageRun failed = run.Failed();
            if (
                state.Policy.AfterFailure(failed.History, cause, isDeleted: run.End <= state.RetainedFrom) is not { } usual
                || (cause == FailureCause.Nack && ender.IsSuspended(run))
            )
            {
                records.Add(() =>
                    state.FailureRecord(
                        [run],
                        1,
                        request.Reason,
                        request.Delay ?? state.Policy.BackoffOf(failed.History.Failures, run.First)
                    )
                );
                continue;
            }

            // The failure also ends the stored leases of the key's later messages.
            DeadLetterRun letter = new(failed, request.GroupName, request.Reason ?? usual);
            records.Add(() => state.FailureRecord([run], 1 + DeliveryAttempts.Rejection, letter.Reason, TimeSpan.Zero));
            if (!state.Policy.DeadLetters || !(state.Partition.Topic.CleanupPolicy.Compacts() || run.First < state.RetainedFrom))
            {
                continue;
            }

            // A client's transaction has limits of size and storage from which the broker's own ones are exempt.
            Error error = await state.Services.DeadLetters.CopyAsync(state.Partition, letter, change.Transactions[0]);
            if (error.Code == ErrorCode.None)
            {
                records.Add(() => ender.SettlementOf(letter));
            }
            else if (error.Code is not (ErrorCode.MessageTooLarge or ErrorCode.QuotaExceeded) || letter.Missing < run.Count)
            {
                return error;
            }
        }

        return CursorRecords.Join(records.ConvertAll(static build => build()));
    }
}
