using System.Globalization;
using GoQueue.Broker;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Queues;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>Keeps a copy that no queue accepts in the dead-letter topic of the queue that has rejected it. AWS drops such a copy.</summary>
internal static class DeadCopies
{
    /// <summary>Returns false if the dead-letter topic cannot store the message now.</summary>
    public static async Task<bool> TryStoreAsync(BrokerApi broker, OutgoingMessage message, UnixMillis now)
    {
        SqsQueue queue = message.Queue;
        RecordHeader[] origin =
        [
            RecordHeader.OfText("goqueue-dlq-reason", $"the queue has rejected the message of an SNS topic: {message.Failure!.Message}"),
            RecordHeader.OfText("goqueue-dlq-group", TenantName.Unqualified(queue.Group.Name)),
            RecordHeader.OfText(
                "goqueue-dlq-source",
                string.Create(CultureInfo.InvariantCulture, $"{queue.Name}/{message.Partition.Value}/-")
            ),
        ];
        using RecordBatchBuilder batch = new();
        message.TryAppend(batch, now, queue.Document.Purges, origin, int.MaxValue);
        if (await OpenAsync(broker, queue.Topic, batch.EstimatedSize) is not { } target)
        {
            return false;
        }

        // The dead letters of a FIFO queue stay in one partition.
        TopicPartition partition = new(target.Id, queue.IsFifo ? default : broker.Writable.OrSubstitute(target, default));
        if (broker.Routes.HasOutage(partition))
        {
            return false;
        }

        using SharedBuffer built = batch.Build();
        PartitionOperation append = new(OperationKind.RelayNotifications, built.Span.ToArray()) { WaitsForOpening = true };
        using OperationReply reply = await broker.Routes.OperateAsync(partition, append, CancellationToken.None);
        return reply.Error.Code == ErrorCode.None;
    }

    /// <summary>Runs on the leader of the dead-letter topic. Unlike a client's publish, it continues above a storage quota.</summary>
    public static async ValueTask<OperationReply> AppendAsync(BrokerApi broker, TopicPartition partition, ReadOnlyMemory<byte> batch)
    {
        PublishRequest request = new(partition, SharedBuffer.CopyOf(batch.Span), Acks.All) { IsFromRelay = true };
        PublishReceipt receipt = await broker.Partitions.PublishAsync(request);
        return receipt.IsOk ? OperationReply.Of(default) : OperationReply.Refused(receipt.Error);
    }

    /// <summary>An envelope can exceed the size limit that the dead-letter topic has inherited.</summary>
    private static async Task<TopicImage?> OpenAsync(BrokerApi broker, TopicImage source, int batchBytes)
    {
        CreateTopic request = CreateTopic.ForDeadLettersOf(source) with { Creator = source.Creator, IsForBroker = true };
        Result<TopicImage> found = broker.Topics.Describe(request.Name) is { IsOk: true } known
            ? known
            : await broker.Topics.CreateAsync(request, CancellationToken.None);
        if (found is { IsOk: true, Value: var small } && small.Settings.MaxMessageBytes < batchBytes)
        {
            TopicSettingsPatch larger = new()
            {
                MaxMessageBytes = batchBytes,
                SegmentBytes = Math.Max(batchBytes, small.Settings.SegmentBytes),
            };
            found = await broker.Topics.AlterAsync(request.Name, larger, small.Version, CancellationToken.None);
        }

        return found.IsOk ? found.Value : null;
    }
}
