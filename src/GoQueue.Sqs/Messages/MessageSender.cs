using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>
/// Stores the valid messages of one request in one partition, and sets their results. A FIFO queue always uses its first partition,
/// because deduplication is per partition.
/// </summary>
internal sealed class MessageSender(SqsCall call, SqsQueue queue)
{
    private readonly TopicPartition partition = new(
        queue.Topic.Id,
        queue.IsFifo ? default : call.Broker.Writable.ChoosePartition(queue.Topic, call.Listener.NextTurn())
    );
    private readonly UnixMillis now = call.Now;

    /// <summary>Returns the latency, without the wait for a quota.</summary>
    public async Task<TimeSpan> SendAsync(List<OutgoingMessage> messages)
    {
        if (queue is { IsFifo: true, Topic.Settings.DeduplicationWindowMillis: 0 })
        {
            throw new SqsException(SqsErrorCode.UnsupportedOperation, "The topic of this FIFO queue has no deduplication window.");
        }

        SqsException.ThrowIfFailed(await call.Caller.AdmitPublishAsync(messages.Sum(static message => (long)message.Size)));
        long started = call.Listener.Time.GetTimestamp();
        if (await new QueueWriter(call.Broker, queue, partition, now).StoreAsync(messages) is { Count: > 0 } duplicates)
        {
            await ResolveAsync(duplicates);
        }

        return call.Listener.Time.GetElapsedTime(started);
    }

    /// <summary>
    /// Gives duplicates the ids of their originals. If another node has just purged the queue, the originals are gone, and the messages
    /// are sent again.
    /// </summary>
    private async Task ResolveAsync(List<OutgoingMessage> duplicates)
    {
        if (
            await call.Broker.Offsets.CatchUpAsync(CancellationToken.None) is null
            && call.Find(queue.Name) is { } latest
            && latest.Document.Purges != queue.Document.Purges
        )
        {
            QueueWriter writer = new(call.Broker, queue, partition, now) { Purges = latest.Document.Purges };
            duplicates = await writer.StoreAsync(duplicates);
        }

        foreach (OutgoingMessage message in duplicates)
        {
            using FetchResult read = await call.Broker.Routes.FetchAsync(
                new FetchRequest(partition, message.Offset, 1, TimeSpan.Zero),
                CancellationToken.None
            );
            List<ReceivedMessage> original = ReceivedMessage.Read(
                queue,
                partition,
                read.Slices,
                [new(message.Offset, 1, 0, 0)],
                now,
                hasEpochs: false
            );
            message.Id = original is [var found] ? found.Id : message.Id; // retention may have deleted it
        }
    }
}
