using System.Text.Json;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Microsoft.Extensions.ObjectPool;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>
/// <c>POST /v1/topics/{topic}/publish</c>: publishes one message. Parses the body directly into a record batch and writes the receipt
/// directly to the response, without intermediate objects.
/// </summary>
internal sealed class PublishEndpoint(RestContext rest, BrokerPorts broker, PartitionChooser chooser, ObjectPool<PublishScratch> scratches)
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

        PreparedMessage message;
        using (RequestBody? body = await rest.ReadJsonAsync(context))
        {
            if (body is null)
            {
                return;
            }

            if (!Prepare(body.Span, topic, publish).TryGet(out message, out error))
            {
                await Problem.WriteAsync(context, error);
                return;
            }
        }

        TopicPartition partition = new(topic.Id, new PartitionIndex(message.Partition));
        long started = rest.Recorder.Now;
        PublishReceipt receipt = message.DeliverAt is { } deliverAt
            ? await ScheduleAsync(broker.Api.Delayed.By(context.Caller()), topic, message, deliverAt)
            : await rest.PublishAsync(
                new PublishRequest(partition, message.Batch, publish.Acks) { KnownPartitions = message.KnownPartitions }
            );
        if (!receipt.IsOk)
        {
            await Problem.WritePublishAsync(context, receipt.Error, publish.Producer is not null);
            return;
        }

        rest.Recorder.Record(PublishRecorder.Rest, topic.Name, started);
        await RespondAsync(context, topic.Name, message.Partition, receipt, publish.Acks, message.DeliverAt, message.Id);
    }

    public static Task RespondAsync(
        HttpContext context,
        string topic,
        int partition,
        in PublishReceipt receipt,
        Acks acks,
        UnixMillis? deliverAt,
        string? messageId = null
    ) =>
        JsonReply.SendAsync(
            context,
            StatusCodes.Status200OK,
            (Topic: context.ToExternal(topic), Partition: partition, Receipt: receipt, Acks: acks, DeliverAt: deliverAt, Id: messageId),
            static (json, in response) =>
            {
                json.WriteStartObject();
                json.WriteString("topic"u8, response.Topic);
                json.WriteNumber("partition"u8, response.Receipt.Find(0).MovedTo?.Value ?? response.Partition);
                StoredMessageJson.Write(json, response.Receipt.Find(0), response.Id);
                // A duplicate keeps the original's delivery time.
                DeliveryTimes.Write(json, response.Receipt.Find(0).IsDuplicate ? null : response.DeliverAt);
                DurabilityJson.Write(json, response.Acks, response.Receipt.Replicas, response.Receipt.Flushed);
                json.WriteEndObject();
            }
        );

    private async ValueTask<PublishReceipt> ScheduleAsync(
        IDelayedRequests requests,
        TopicImage topic,
        PreparedMessage message,
        UnixMillis deliverAt
    )
    {
        using SharedBuffer batch = message.Batch;
        DelayedMessage[] delayed =
        [
            new DelayedMessage(deliverAt, batch.Memory) { Id = message.DelayedId, IsRoutedByKey = message.KnownPartitions > 0 },
        ];
        PartitionIndex partition = new(message.Partition);
        return message.KnownPartitions == 0
            ? await requests.ScheduleAsync(new TopicPartition(topic.Id, partition), delayed)
            : await DelayedPartitioner.ScheduleAsync(requests, topic, partition, delayed, rest.Now);
    }

    private Result<PreparedMessage> Prepare(ReadOnlySpan<byte> body, TopicImage topic, in PublishQuery publish)
    {
        PublishScratch scratch = scratches.Get();
        try
        {
            Utf8JsonReader reader = new(body, StrictJson.ReaderOptions);
            reader.Read();
            ParsedMessage message = scratch.Parser.Read(ref reader, body);
            StrictJson.ExpectEnd(ref reader);
            string? id = JobIds.Apply(
                topic,
                chooser,
                publish.IdempotencyKey,
                null,
                publish.Producer is not null,
                ref message,
                body,
                scratch.Parser
            );
            int partition = chooser.Choose(topic, message, body, scratch.Parser.Arena, publish.KeylessOf(topic));
            int knownPartitions = message.Partition is null ? topic.Partitions.Count : 0;
            if (message is { Partition: null, IsDelayed: false } && (message.Id is not null || publish.Producer is not null))
            {
                TimeSpan window = publish.Producer is null
                    ? TimeSpan.FromMilliseconds(topic.Settings.DeduplicationWindowMillis)
                    : PreSplitPartitions.ProducerWindow;
                (PartitionIndex first, knownPartitions) = PreSplitPartitions.FirstOf(
                    topic,
                    new PartitionIndex(partition),
                    window,
                    rest.Now
                );
                partition = first.Value;
            }

            scratch.Builder.Reset(lane: message.Lane);
            UnixMillis now = rest.Now;
            UnixMillis? deliverAt = message.IsDelayed ? message.DeliverAt(broker.Api.Delayed.Now) : null;
            IdHash delayedId = deliverAt is null
                ? IdHash.None
                : DelayedIds.Of(message, body, scratch.Parser.Arena, topic, publish.Producer, 0);
            return MessageAppender.TryAppend(scratch.Builder, message, scratch.Parser, body, now, topic.Settings.MaxMessageBytes)
                ? new PreparedMessage(
                    partition,
                    publish.Producer is { } producer && deliverAt is null
                        ? scratch.Builder.Build(producer.Id, producer.Epoch, 0)
                        : scratch.Builder.Build(),
                    deliverAt,
                    delayedId,
                    knownPartitions,
                    id
                )
                : new Error(
                    ErrorCode.MessageTooLarge,
                    $"the message exceeds the limit of {topic.Settings.MaxMessageBytes} bytes of topic {topic.Name}"
                );
        }
        catch (RequestRejectedException refused)
        {
            return refused.Error;
        }
        catch (JsonException malformed)
        {
            return new Error(ErrorCode.MalformedRequest, $"the body is not valid JSON: {malformed.Message}");
        }
        finally
        {
            scratches.Return(scratch);
        }
    }

    private readonly record struct PreparedMessage(
        int Partition,
        SharedBuffer Batch,
        UnixMillis? DeliverAt,
        IdHash DelayedId,
        int KnownPartitions,
        string? Id
    );
}
