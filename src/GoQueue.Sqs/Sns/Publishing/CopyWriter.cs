using GoQueue.Core;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>Writes the copies of one request. Each copy has a message id, so a retry after an unknown outcome stores it once.</summary>
internal sealed class CopyWriter(SqsCall call)
{
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly long started = call.Listener.Time.GetTimestamp();

    /// <summary>Writes the copies of one subscription in their order. A copy stays pending only after a transient failure.</summary>
    public async Task WriteAsync(List<Copy> copies)
    {
        bool isOneByOne = false;
        while (copies.Find(static copy => copy.IsPending) is { Message: { } first })
        {
            List<Copy> batch =
            [
                .. copies.Where(copy => copy.IsPending && copy.Message!.IsBatchedWith(first)).Take(isOneByOne ? 1 : copies.Count),
            ];
            batch.ForEach(static copy => copy.Message!.Failure = null);
            await new QueueWriter(call.Broker, first.Queue, new(first.Queue.Topic.Id, first.Partition), call.Now).StoreAsync(
                batch.ConvertAll(static copy => copy.Message!)
            );
            batch.FindAll(static copy => copy.Message!.Failure is null).ForEach(static copy => copy.MarkStored());
            if (batch.Find(static copy => copy.IsPending) is not { Message.Failure: { } failure } failed)
            {
                call.Broker.Publishes.Succeeded(AwsServices.Sns, first.Queue.Topic.Name, call.Listener.Time.GetElapsedTime(started));
                continue;
            }

            bool mayBeStale =
                failure.Code == SqsErrorCode.QueueDoesNotExist
                || (failure.Cause == ErrorCode.PreconditionFailed && first.KnownPartitions > 0);
            if (!mayBeStale && !BatchEntries.IsTransient(failure))
            {
                // A queue rejects a whole batch for one message.
                isOneByOne = true;
                if (batch.Count == 1)
                {
                    failed.Divert(failure);
                }
            }
            else if (!await PrepareRetryAsync(failed, mayBeStale))
            {
                return;
            }
        }
    }

    /// <summary>Returns false if the time for retries is over.</summary>
    /// <param name="mayBeStale">Whether the queue may be deleted or have more partitions. Only the quorum can confirm that.</param>
    private async Task<bool> PrepareRetryAsync(Copy copy, bool mayBeStale)
    {
        OutgoingMessage message = copy.Message!;
        if (
            mayBeStale
            && await call.Broker.Offsets.CatchUpAsync(CancellationToken.None) is null
            && call.Find(message.Queue.Name)?.Topic is var topic
            && (topic?.Id != message.Queue.Topic.Id || topic.Partitions.Count > message.Queue.Topic.Partitions.Count)
        )
        {
            copy.Address();
            return true;
        }

        if (call.Listener.Time.GetElapsedTime(started) >= RetryTime)
        {
            return false;
        }

        await Task.Delay(Backoff, call.Listener.Time, CancellationToken.None);
        return true;
    }
}
