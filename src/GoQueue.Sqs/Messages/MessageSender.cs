using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>
/// Stores the valid messages of one request in one partition, and sets their results. A FIFO queue always uses its first partition,
/// because deduplication is per partition.
/// </summary>
/// <param name="index">Null takes the next partition.</param>
internal sealed class MessageSender(SqsCall call, SqsQueue queue, PartitionIndex? index = null)
{
    private readonly TopicPartition partition = new(
        queue.Topic.Id,
        index ?? (queue.IsFifo ? default : call.Broker.Writable.ChoosePartition(queue.Topic, call.Listener.NextTurn()))
    );
    private readonly UnixMillis now = call.Now;
    private int purges = queue.Document.Purges;

    /// <summary>Returns the latency, without the wait for a quota.</summary>
    public async Task<TimeSpan> SendAsync(List<OutgoingMessage> messages)
    {
        if (queue is { IsFifo: true, Topic.Settings.DeduplicationWindowMillis: 0 })
        {
            throw new SqsException(SqsErrorCode.UnsupportedOperation, "The topic of this FIFO queue has no deduplication window.");
        }

        SqsException.ThrowIfFailed(await call.Caller.AdmitPublishAsync(messages.Sum(static message => (long)message.Size)));
        long started = call.Listener.Time.GetTimestamp();
        if (await StoreAsync(messages) is { Count: > 0 } duplicates)
        {
            await ResolveAsync(duplicates);
        }

        return call.Listener.Time.GetElapsedTime(started);
    }

    /// <summary>Stores messages that the quota has admitted, and returns the duplicates among those without a delay.</summary>
    public async Task<List<OutgoingMessage>> StoreAsync(List<OutgoingMessage> messages)
    {
        if (messages.Exists(static message => message.DelaySeconds > 0))
        {
            await ScheduleAsync(messages.FindAll(static message => message.DelaySeconds > 0));
            messages = messages.FindAll(static message => message.DelaySeconds == 0);
        }

        return await PublishAsync(messages);
    }

    /// <summary>Returns the duplicates. After a failed batch, the later messages fail too, so that none overtakes another.</summary>
    private async Task<List<OutgoingMessage>> PublishAsync(List<OutgoingMessage> messages)
    {
        List<OutgoingMessage> duplicates = [];
        using RecordBatchBuilder batch = new();
        for (int first = 0; first < messages.Count; first += Math.Max(1, batch.Count))
        {
            batch.Reset();
            int end = first;
            while (end < messages.Count && messages[end].TryAppend(batch, now, call.Caller, purges))
            {
                end++;
            }

            if (end == first)
            {
                messages[first].Failure = TooLarge();
                continue;
            }

            PublishRequest request = new(partition, batch.Build(), Acks.All) { KnownPartitions = messages[first].KnownPartitions };
            PublishReceipt receipt = await call.Broker.Routes.PublishAsync(request);
            if (!receipt.IsOk)
            {
                messages[first..].ForEach(message => message.Failure = SqsException.From(receipt.Error));
                break;
            }

            for (int i = first; i < end; i++)
            {
                StoredMessage stored = receipt.Find(i - first);
                messages[i].Offset = stored.Offset;
                if (stored.IsDuplicate)
                {
                    duplicates.Add(messages[i]);
                }
            }
        }

        return duplicates;
    }

    private async Task ScheduleAsync(List<OutgoingMessage> messages)
    {
        IDelayedRequests delayed = call.Broker.Delayed.By(
            new ChangeAuthor(call.Caller.User.Length > 0 ? call.Caller.User : call.Caller.Address, IsAlwaysRecorded: false)
        );
        List<DelayedMessage> scheduled = [];
        using RecordBatchBuilder single = new();
        foreach (OutgoingMessage message in messages)
        {
            single.Reset();
            if (!message.TryAppend(single, now, call.Caller, purges))
            {
                message.Failure = TooLarge();
                continue;
            }

            using SharedBuffer batch = single.Build();
            scheduled.Add(
                new DelayedMessage(new UnixMillis(delayed.Now.Value + (message.DelaySeconds * 1000L)), batch.Span.ToArray())
                {
                    Id = message.MessageIdOf(purges) is { } id ? IdHash.Of(System.Text.Encoding.UTF8.GetBytes(id)) : IdHash.None,
                    IsRoutedByKey = message.KnownPartitions > 0,
                }
            );
        }

        if (
            scheduled.Count > 0
            && await delayed.ScheduleAsync(partition, scheduled, messages[0].KnownPartitions) is { IsOk: false } receipt
        )
        {
            messages.ForEach(message => message.Failure ??= SqsException.From(receipt.Error));
        }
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
            && latest.Document.Purges != purges
        )
        {
            purges = latest.Document.Purges;
            duplicates = await PublishAsync(duplicates);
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

    private SqsException TooLarge() =>
        SqsException.Invalid($"The message exceeds the limit of {queue.Topic.Settings.MaxMessageBytes} bytes of the topic of this queue.");
}
