using System.Text.Json;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Microsoft.Extensions.ObjectPool;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>
/// <c>POST /v1/topics/{topic}/batch</c>: publishes many messages, with one result each. Returns 200 if all were stored, 207 if some were,
/// and the first error if none was.
/// </summary>
internal sealed class BatchEndpoint(RestContext rest, BrokerPorts broker, PartitionChooser chooser, ObjectPool<PublishScratch> scratches)
{
    public async Task HandleAsync(HttpContext context)
    {
        if (
            !PublishQuery.TryRead(context.Request, rest.Access, out PublishQuery publish, out Error error)
            || !rest.TopicOf(context).TryGet(out TopicImage? topic, out error)
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        using BatchAssembly assembly = new(
            topic,
            chooser,
            rest.Limits.MaxBatchMessages,
            publish.KeylessOf(topic),
            publish.IdempotencyKey,
            publish.Producer
        );
        using (RequestBody? body = await rest.ReadJsonAsync(context))
        {
            if (body is null)
            {
                return;
            }

            if (Assemble(assembly, body.Span) is { } rejection)
            {
                await Problem.WriteAsync(context, rejection);
                return;
            }
        }

        long started = rest.Recorder.Now;
        PublishReceipt[] receipts = await PublishAsync(context, assembly, topic, publish);
        if (Array.TrueForAll(receipts, receipt => !receipt.IsOk))
        {
            await Problem.WritePublishAsync(context, receipts[0].Error, publish.Producer is not null);
            return;
        }

        foreach (ref PublishReceipt receipt in receipts.AsSpan())
        {
            receipt = rest.Access.ToExternal(context.Caller(), receipt);
        }

        rest.Recorder.Record(PublishRecorder.Rest, topic.Name, started, Array.Find(receipts, static receipt => !receipt.IsOk).Error.Code);
        await JsonReply.SendAsync(
            context,
            Array.TrueForAll(receipts, receipt => receipt.IsOk) ? StatusCodes.Status200OK : StatusCodes.Status207MultiStatus,
            (Topic: context.ToExternal(topic.Name), Assembly: assembly, Receipts: receipts, Publish: publish),
            static (json, in response) => Write(json, response.Topic, response.Assembly, response.Receipts, response.Publish)
        );
    }

    private Error? Assemble(BatchAssembly assembly, ReadOnlySpan<byte> body)
    {
        PublishScratch scratch = scratches.Get();
        try
        {
            return assembly.Read(body, scratch.Parser, rest.Now, broker.Api.Delayed.Now);
        }
        finally
        {
            scratches.Return(scratch);
        }
    }

    private async Task<PublishReceipt[]> PublishAsync(HttpContext context, BatchAssembly assembly, TopicImage topic, PublishQuery publish)
    {
        // Partitions fsync concurrently; each partition stores its batches in this order.
        Task<PublishReceipt>[] publishing = new Task<PublishReceipt>[assembly.Batches.Count];
        PublishRequest[] requests = new PublishRequest[publishing.Length];
        OrderedPublisher publisher = new(rest.Partitions);
        Dictionary<int, int> sequences = [];
        for (int i = 0; i < publishing.Length; i++)
        {
            TopicPartition partition = new(topic.Id, new PartitionIndex(assembly.Batches[i].Partition));
            if (assembly.Batches[i].Delayed is { } delayed)
            {
                publishing[i] = ScheduleAsync(
                    broker.Api.Delayed.By(context.Caller()),
                    topic,
                    partition,
                    delayed,
                    isByKey: assembly.Batches[i].KnownPartitions > 0
                );
                continue;
            }

            bool isOnly = !assembly.Batches.Skip(i + 1).Any(later => later.Partition == partition.Partition.Value && later.Delayed is null);
            SharedBuffer batch = assembly.Take(i);
            if (publish.Producer is { } producer)
            {
                int sequence = sequences.GetValueOrDefault(partition.Partition.Value);
                RecordBatchHeader.StampProducer(batch.Span, producer.Id, producer.Epoch, sequence);
                sequences[partition.Partition.Value] = sequence + new RecordBatchHeader(batch.Span).RecordCount;
            }

            requests[i] = new PublishRequest(partition, batch, publish.Acks)
            {
                KnownPartitions = assembly.Batches[i].KnownPartitions ?? assembly.KnownPartitions,
            };
            publishing[i] = publisher.PublishAsync(requests[i] with { Batch = batch.Retain() }, isOnly);
        }

        PublishReceipt[] receipts = await Task.WhenAll(publishing);
        for (int i = 0; i < receipts.Length; i++)
        {
            using SharedBuffer? kept = requests[i].Batch;
            receipts[i] = MessageRerouter.NeedsRerouting(requests[i], receipts[i])
                ? await rest.Moved().PublishAsync(requests[i], receipts[i].Duplicates)
                : receipts[i];
        }

        if (publish.Producer is not null)
        {
            AcceptOldDuplicates(assembly.Batches, receipts);
        }

        return receipts;
    }

    /// <summary>
    /// A partition remembers the offsets of a producer's last five batches only. When a request with more batches is retried, the older
    /// batches fail with DuplicateSequence. Such a batch is as durable as the acknowledged batch after it, so it succeeds without offsets.
    /// </summary>
    private static void AcceptOldDuplicates(IReadOnlyList<SealedBatch> batches, PublishReceipt[] receipts)
    {
        Dictionary<int, PublishReceipt> later = [];
        for (int i = receipts.Length - 1; i >= 0; i--)
        {
            if (receipts[i].IsOk && batches[i].Delayed is null)
            {
                later[batches[i].Partition] = receipts[i];
            }
            else if (
                receipts[i].Error.Code == ErrorCode.DuplicateSequence
                && later.TryGetValue(batches[i].Partition, out PublishReceipt next)
            )
            {
                receipts[i] = new PublishReceipt(default, Offset.None, UnixMillis.None, next.Replicas, next.Flushed);
            }
        }
    }

    private async Task<PublishReceipt> ScheduleAsync(
        IDelayedRequests requests,
        TopicImage topic,
        TopicPartition partition,
        IReadOnlyList<DelayedMessage> messages,
        bool isByKey
    ) =>
        isByKey
            ? await DelayedPartitioner.ScheduleAsync(requests, topic, partition.Partition, messages, rest.Now)
            : await requests.ScheduleAsync(partition, messages);

    private static void Write(Utf8JsonWriter json, string topic, BatchAssembly assembly, PublishReceipt[] receipts, PublishQuery publish)
    {
        json.WriteStartObject();
        json.WriteString("topic"u8, topic);
        json.WriteStartArray("results"u8);
        int failed = 0;
        foreach (((int batch, int delta, UnixMillis? deliverAt), string? id) in assembly.Positions.Zip(assembly.Ids))
        {
            PublishReceipt receipt = receipts[batch];
            json.WriteStartObject();
            StoredMessage message = receipt.IsOk ? receipt.Find(delta) : default;
            json.WriteNumber("partition"u8, message.MovedTo?.Value ?? assembly.Batches[batch].Partition);
            if (receipt.IsOk)
            {
                StoredMessageJson.Write(json, message, id);
                DeliveryTimes.Write(json, message.IsDuplicate ? null : deliverAt);
            }
            else
            {
                failed++;
                Problem.WriteShort(json, receipt.Error, publish.Producer is not null);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteNumber("failed"u8, failed);

        // Report the lowest durability among the stored batches.
        PublishReceipt[] stored = Array.FindAll(receipts, receipt => receipt.IsOk);
        DurabilityJson.Write(
            json,
            publish.Acks,
            stored.Min(receipt => receipt.Replicas),
            Array.TrueForAll(stored, receipt => receipt.Flushed)
        );
        json.WriteEndObject();
    }
}
