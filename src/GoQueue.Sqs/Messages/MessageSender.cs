using System.Text;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>Stores the valid messages of one request, and sets their results. A standard queue uses one partition for all of them.</summary>
internal sealed class MessageSender(SqsCall call, SqsQueue queue)
{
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
        PartitionIndex chosen = queue.IsFifo ? default : call.Broker.Writable.ChoosePartition(queue.Topic, call.Listener.NextTurn());
        messages.ForEach(message => message.Partition = queue.IsFifo ? message.GroupPartition : chosen);
        if (await StoreAsync(messages, queue.Document.Purges) is { Count: > 0 } duplicates)
        {
            await ResolveAsync(duplicates);
        }

        return call.Listener.Time.GetElapsedTime(started);
    }

    /// <summary>Returns the duplicates.</summary>
    private async Task<List<OutgoingMessage>> StoreAsync(List<OutgoingMessage> messages, int purges)
    {
        List<OutgoingMessage> duplicates = [];
        foreach (List<OutgoingMessage> some in messages.GroupBy(static one => one.Partition).Select(static all => all.ToList()).ToArray())
        {
            QueueWriter writer = new(call.Broker, queue, some[0].Location, now) { Purges = purges };
            if (queue.Document.RoutesByKey && queue.Attribute(AttributeRules.DeduplicationScope) != "messageGroup")
            {
                duplicates.AddRange(await TakeDuplicatesAsync(some, purges));
            }

            duplicates.AddRange(await writer.StoreAsync(some));
        }

        return duplicates;
    }

    /// <summary>
    /// Removes the messages whose id another partition has from another message group. A partition that does not respond is left out, so
    /// that it cannot stop the others.
    /// </summary>
    private async Task<List<OutgoingMessage>> TakeDuplicatesAsync(List<OutgoingMessage> messages, int purges)
    {
        IGrouping<string, OutgoingMessage>[] byId = [.. messages.GroupBy(one => one.MessageIdOf(purges)!, StringComparer.Ordinal)];
        IdHash[] ids = Array.ConvertAll(byId, static same => IdHash.Of(Encoding.UTF8.GetBytes(same.Key)));
        List<DeduplicatedMessage> found = await MessageIdLookup.FindElsewhereAsync(
            call.Broker.Routes,
            queue.Topic,
            messages[0].Partition,
            ids
        );
        List<OutgoingMessage> duplicates = [];
        foreach (DeduplicatedMessage original in found.DistinctBy(static one => one.Index))
        {
            foreach (OutgoingMessage duplicate in byId[original.Index])
            {
                duplicate.Partition = original.Partition!.Value;
                duplicate.Offset = original.Offset;
                duplicates.Add(duplicate);
            }
        }

        messages.RemoveAll(duplicates.Contains);
        return duplicates;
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
            duplicates.ForEach(static message => message.Partition = message.GroupPartition);
            duplicates = await StoreAsync(duplicates, latest.Document.Purges);
        }

        foreach (OutgoingMessage message in duplicates)
        {
            using FetchResult read = await call.Broker.Routes.FetchAsync(
                new FetchRequest(message.Location, message.Offset, 1, TimeSpan.Zero),
                CancellationToken.None
            );
            List<ReceivedMessage> original = ReceivedMessage.Read(
                queue,
                message.Location,
                read.Slices,
                [new(message.Offset, 1, 0, 0)],
                now,
                hasEpochs: false
            );
            message.Id = original is [var found] ? found.Id : message.Id; // retention may have deleted it
        }
    }
}
