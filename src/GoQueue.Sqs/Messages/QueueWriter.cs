using GoQueue.Broker;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>Stores valid messages in one partition of a queue, and sets their results.</summary>
internal sealed class QueueWriter(BrokerApi broker, SqsQueue queue, TopicPartition partition, UnixMillis now)
{
    /// <summary>See <see cref="QueueDocument.Purges"/>.</summary>
    public int Purges { get; init; } = queue.Document.Purges;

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
            while (end < messages.Count && messages[end].TryAppend(batch, now, Purges))
            {
                end++;
            }

            if (end == first)
            {
                messages[first].Failure = TooLarge();
                continue;
            }

            PublishRequest request = new(partition, batch.Build(), Acks.All) { KnownPartitions = messages[first].KnownPartitions };
            PublishReceipt receipt = await broker.Routes.PublishAsync(request);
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
        ISqsSender sender = messages[0].Sender;
        IDelayedRequests delayed = broker.Delayed.By(
            new ChangeAuthor(sender.User.Length > 0 ? sender.User : sender.Address, IsAlwaysRecorded: false)
        );
        List<DelayedMessage> scheduled = [];
        using RecordBatchBuilder single = new();
        foreach (OutgoingMessage message in messages)
        {
            single.Reset();
            if (!message.TryAppend(single, now, Purges))
            {
                message.Failure = TooLarge();
                continue;
            }

            using SharedBuffer batch = single.Build();
            scheduled.Add(
                new DelayedMessage(new UnixMillis(delayed.Now.Value + (message.DelaySeconds * 1000L)), batch.Span.ToArray())
                {
                    Id = message.MessageIdOf(Purges) is { } id ? IdHash.Of(System.Text.Encoding.UTF8.GetBytes(id)) : IdHash.None,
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

    private SqsException TooLarge() =>
        SqsException.Invalid($"The message exceeds the limit of {queue.Topic.Settings.MaxMessageBytes} bytes of the topic of this queue.");
}
