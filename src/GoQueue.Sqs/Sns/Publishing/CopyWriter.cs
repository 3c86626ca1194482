using GoQueue.Broker;
using GoQueue.Core;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>Writes copies to their queues. Each copy has a message id, so a retry after an unknown outcome stores it once.</summary>
internal sealed class CopyWriter(BrokerApi broker, TimeProvider time)
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly long started = time.GetTimestamp();

    /// <summary>How long to retry after transient failures. With zero, the writer also does not wait for a partition in an outage.</summary>
    public TimeSpan RetryTime { get; init; }

    /// <summary>Whether a copy stays pending while its queue is at a storage quota. Otherwise, the queue has rejected it.</summary>
    public bool WaitsForQuota { get; init; }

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
            await StoreAsync(batch.ConvertAll(static copy => copy.Message!));
            batch.FindAll(static copy => copy.Message!.Failure is null).ForEach(static copy => copy.MarkStored());
            if (batch.Find(static copy => copy.IsPending) is not { Message.Failure: { } failure } failed)
            {
                broker.Publishes.Succeeded(AwsServices.Sns, first.Queue.Topic.Name, time.GetElapsedTime(started));
                continue;
            }

            bool mayBeStale =
                failure.Code == SqsErrorCode.QueueDoesNotExist
                || (failure.Cause == ErrorCode.PreconditionFailed && first.KnownPartitions > 0);
            if (!mayBeStale && !BatchEntries.IsTransient(failure) && !(WaitsForQuota && failure.Code == SqsErrorCode.OverLimit))
            {
                // A queue rejects a whole batch for one message.
                isOneByOne = true;
                if (batch.Count == 1)
                {
                    failed.Divert();
                }
            }
            else if (!await PrepareRetryAsync(failed, mayBeStale))
            {
                return;
            }
        }
    }

    private async Task StoreAsync(List<OutgoingMessage> messages)
    {
        TopicPartition partition = messages[0].Location;
        SqsException? outage =
            RetryTime == TimeSpan.Zero && broker.Routes.HasOutage(partition)
                ? SqsException.From(new Error(ErrorCode.NotLeader, "The queue is unavailable."))
                : null;
        messages.ForEach(message => message.Failure = outage);
        if (outage is null)
        {
            await new QueueWriter(broker, messages[0].Queue, partition, UnixMillis.From(time)).StoreAsync(messages);
        }
    }

    /// <summary>Returns false if the time for retries is over.</summary>
    /// <param name="mayBeStale">Whether the queue may be deleted or have more partitions. Only the quorum can confirm that.</param>
    private async Task<bool> PrepareRetryAsync(Copy copy, bool mayBeStale)
    {
        OutgoingMessage message = copy.Message!;
        if (
            mayBeStale
            && await broker.Offsets.CatchUpAsync(CancellationToken.None) is null
            && Copy.FindQueue(broker, message.Queue.Topic.Name)?.Topic is var topic
            && (topic?.Id != message.Queue.Topic.Id || topic.Partitions.Count > message.Queue.Topic.Partitions.Count)
        )
        {
            copy.Address();
            return true;
        }

        if (time.GetElapsedTime(started) >= RetryTime)
        {
            return false;
        }

        await Task.Delay(Backoff, time, CancellationToken.None);
        return true;
    }
}
