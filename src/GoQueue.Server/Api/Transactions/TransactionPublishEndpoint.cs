using System.Text.Json;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using Microsoft.Extensions.ObjectPool;

namespace GoQueue.Server.Api.Transactions;

/// <summary><c>POST /v1/transactions/publish</c>: one message that readers see when the transaction is committed.</summary>
internal sealed class TransactionPublishEndpoint(
    RestContext rest,
    BrokerPorts broker,
    PartitionChooser chooser,
    ObjectPool<PublishScratch> scratches
)
{
    public async Task HandleAsync(HttpContext context)
    {
        PreparedMessage message;
        if (!IdempotencyKey.Read(context.Request).TryGet(out string? idempotencyKey, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        using (RequestBody? body = await rest.ReadJsonAsync(context))
        {
            if (body is null)
            {
                return;
            }

            Result<PreparedMessage> prepared = Prepare(context, body.Span, idempotencyKey);
            if (!prepared.IsOk && await rest.Stale.WasOutdatedAsync(context, prepared.Error))
            {
                prepared = Prepare(context, body.Span, idempotencyKey);
            }

            if (!prepared.TryGet(out message, out error))
            {
                await Problem.WriteAsync(context, error);
                return;
            }
        }

        using SharedBuffer batch = message.Batch;
        error = await broker.Api.Transactions.CheckAsync(message.Transaction, context.RequestAborted);
        if (error.Code != ErrorCode.None)
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        long started = rest.Recorder.Now;
        PublishReceipt receipt = message.DeliverAt is { } deliverAt
            ? await broker
                .Api.Delayed.In(message.Transaction.Producer)
                .By(context.Caller())
                .ScheduleAsync(
                    message.Partition,
                    [new DelayedMessage(deliverAt, batch.Memory) { IsRoutedByKey = message.KnownPartitions > 0 }]
                )
            : await rest.PublishAsync(
                new PublishRequest(message.Partition, batch.Retain(), Acks.All) { KnownPartitions = message.KnownPartitions }
            );
        if (receipt.IsOk)
        {
            rest.Recorder.Record(PublishRecorder.Rest, message.Topic, started);
        }

        await (
            receipt.IsOk
                ? PublishEndpoint.RespondAsync(
                    context,
                    message.Topic,
                    message.Partition.Partition.Value,
                    receipt,
                    Acks.All,
                    message.DeliverAt
                )
                : Problem.WritePublishAsync(context, receipt.Error, isRecognised: false)
        );
    }

    private Result<PreparedMessage> Prepare(HttpContext context, ReadOnlySpan<byte> body, string? idempotencyKey)
    {
        PublishScratch scratch = scratches.Get();
        try
        {
            NamedTransaction named = new();
            Utf8JsonReader reader = new(body, StrictJson.ReaderOptions);
            reader.Read();
            ParsedMessage message = scratch.Parser.Read(ref reader, body, named);
            StrictJson.ExpectEnd(ref reader);
            if (idempotencyKey is not null)
            {
                IdempotencyKey.Apply(idempotencyKey, null, ref message, body, scratch.Parser.Arena);
            }

            (TransactionReference transaction, string name) = named.Named;
            (transaction, name) = (
                transaction with
                {
                    TransactionalId = rest.Access.ToInternal(context, transaction.TransactionalId),
                },
                rest.Access.ToInternal(context, name)
            );
            PublishRecorder.SetTopic(context, name);
            if (
                (
                    rest.Access.Authorize(context, AccessActions.Publish, ResourceKind.Transaction, transaction.TransactionalId)
                    ?? rest.Access.Authorize(context, AccessActions.Publish, ResourceKind.Topic, name)
                ) is
                { } denied
            )
            {
                return denied;
            }

            if (!rest.Topics.Describe(name).TryGet(out TopicImage? topic, out Error unknown))
            {
                return unknown;
            }

            UnixMillis now = rest.Now;
            TopicPartition partition = new(topic.Id, new PartitionIndex(chooser.Choose(topic, message, body, scratch.Parser.Arena)));
            UnixMillis? deliverAt = message.IsDelayed ? message.DeliverAt(broker.Api.Delayed.Now) : null;
            scratch.Builder.Reset(lane: message.Lane, isTransactional: deliverAt is null);
            if (!MessageAppender.TryAppend(scratch.Builder, message, scratch.Parser, body, now, topic.Settings.MaxMessageBytes))
            {
                return new Error(
                    ErrorCode.MessageTooLarge,
                    $"the message exceeds the limit of {topic.Settings.MaxMessageBytes} bytes of topic {topic.Name}"
                );
            }

            // A delayed message joins the transaction when it is scheduled. Its batch is not transactional on delivery.
            SharedBuffer batch = deliverAt is null
                ? scratch.Builder.Build(transaction.Producer.Id, transaction.Producer.Epoch, -1)
                : scratch.Builder.Build();
            return new PreparedMessage(
                transaction,
                topic.Name,
                partition,
                batch,
                deliverAt,
                message.Partition is null ? topic.Partitions.Count : 0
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
        TransactionReference Transaction,
        string Topic,
        TopicPartition Partition,
        SharedBuffer Batch,
        UnixMillis? DeliverAt,
        int KnownPartitions
    );
}
