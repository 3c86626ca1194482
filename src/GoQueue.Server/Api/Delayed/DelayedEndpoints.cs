using System.Globalization;
using System.Text.Json;
using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Api.Reading.Rest;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Delayed;

/// <summary>Delayed messages that wait: list, get, cancel, move.</summary>
internal sealed class DelayedEndpoints(RestContext rest, BrokerPorts broker)
{
    public const int DefaultLimit = 100;
    public const int MaxLimit = 10_000;

    private const string KeyParameter = "scheduleKey";

    private static readonly string[] Known = ["limit", "partition", "afterMs", "afterOffset"];

    public async Task ListAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, Known);
        int limit = query.Number("limit", DefaultLimit, 0, MaxLimit);
        int partition = query.Number("partition", -1, 0, PartitionLayout.MaxPartitions - 1);
        (long after, long last) = (query.Whole("afterMs", 0), query.Whole("afterOffset", 0));
        if (query.Error is { } wrong || !rest.TopicOf(context).TryGet(out TopicImage? topic, out wrong))
        {
            await Problem.WriteAsync(context, wrong);
            return;
        }

        if (partition >= topic.Partitions.Count)
        {
            await Problem.WriteAsync(context, PartitionLookup.Unknown(topic, partition));
            return;
        }

        Result<WaitingMessages> found = partition < 0
            ? await broker.Delayed.ListAsync(topic, limit, context.RequestAborted)
            : await broker.Delayed.ListAsync(new TopicPartition(topic.Id, new PartitionIndex(partition)), new UnixMillis(after), new Offset(last), limit, context.RequestAborted);
        if (!found.TryGet(out WaitingMessages? waiting, out Error refused))
        {
            await Problem.WriteAsync(context, refused);
            return;
        }

        await JsonReply.SendAsync(context, StatusCodes.Status200OK, waiting, static (json, in answer) =>
        {
            json.WriteStartObject();
            json.WriteStartArray("messages"u8);
            foreach (WaitingMessage message in answer.Messages)
            {
                Write(json, message);
            }

            json.WriteEndArray();
            json.WriteNumber("count"u8, answer.Count);
            json.WriteEndObject();
        });
    }

    public async Task GetAsync(HttpContext context)
    {
        await ((await LookAsync(context)).TryGet(out WaitingMessage message, out Error refused)
            ? JsonReply.SendAsync(context, StatusCodes.Status200OK, message, static (json, in answer) => Write(json, answer))
            : Problem.WriteAsync(context, refused));
    }

    public async Task CancelAsync(HttpContext context)
    {
        if (!rest.TopicOf(context).TryGet(out TopicImage? topic, out Error unknown))
        {
            await Problem.WriteAsync(context, unknown);
            return;
        }

        await PlannedCall.AnswerAsync(
            context,
            new V1.DelayedCancelRequest(),
            (choice, gone) => DelayedChanges.CancelAsync(choice, topic, () => LookAsync(context), () => ChangeAsync(context, (partition, offset) => broker.Delayed.By(context.Caller(), choice).CancelAsync(partition, offset, gone))));
    }

    public async Task MoveAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, DelayedJson.Strict.MoveDelayedBody) is not { } body)
        {
            return;
        }

        if (DeliveryTimes.WhyNotInstant(body.DeliverAt, out UnixMillis deliverAt) is { } wrong)
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, $"deliverAt {wrong}");
            return;
        }

        if (!rest.TopicOf(context).TryGet(out TopicImage? topic, out Error unknown))
        {
            await Problem.WriteAsync(context, unknown);
            return;
        }

        await PlannedCall.AnswerAsync(
            context,
            new V1.DelayedMoveRequest(),
            (choice, gone) => DelayedChanges.MoveAsync(choice, topic, deliverAt, broker.Delayed.Now, () => LookAsync(context), () => ChangeAsync(context, (partition, offset) => broker.Delayed.By(context.Caller(), choice).MoveAsync(partition, offset, deliverAt, gone))));
    }

    private async ValueTask<Error> ChangeAsync(HttpContext context, Func<TopicPartition, Offset, ValueTask<Error>> change)
    {
        if (!context.Request.RouteValues.TryGetValue(KeyParameter, out object? key))
        {
            return MessageOf(context).TryGet(out (TopicPartition Partition, Offset Offset) named, out Error wrong) ? await change(named.Partition, named.Offset) : wrong;
        }

        return rest.TopicOf(context).TryGet(out TopicImage? topic, out Error unknown) ? await broker.Delayed.ChangeAsync(topic, (string)key!, change, context.RequestAborted) : unknown;
    }

    private async ValueTask<Result<WaitingMessage>> LookAsync(HttpContext context) => context.Request.RouteValues.ContainsKey(KeyParameter) ? await FindAsync(context)
        : MessageOf(context).TryGet(out (TopicPartition Partition, Offset Offset) named, out Error refused) ? await broker.Delayed.GetAsync(named.Partition, named.Offset, context.RequestAborted)
        : refused;

    private async ValueTask<Result<WaitingMessage>> FindAsync(HttpContext context) => rest.TopicOf(context).TryGet(out TopicImage? topic, out Error unknown)
        ? await broker.Delayed.FindAsync(topic, (string)context.Request.RouteValues[KeyParameter]!, context.RequestAborted)
        : unknown;

    private Result<(TopicPartition Partition, Offset Offset)> MessageOf(HttpContext context)
    {
        if (!rest.PartitionOf(context).TryGet(out (TopicImage, TopicPartition Partition) found, out Error error))
        {
            return error;
        }

        return long.TryParse((string)context.Request.RouteValues["offset"]!, NumberStyles.None, CultureInfo.InvariantCulture, out long offset) && offset < long.MaxValue / 4
            ? (found.Partition, new Offset(offset))
            : new Error(ErrorCode.InvalidArgument, "the offset in the path must be an integer of 0 or more");
    }

    /// <summary>As it will be read, but for its offset and timestamp, which it gets then.</summary>
    private static void Write(Utf8JsonWriter json, in WaitingMessage message)
    {
        byte[] batch = message.Batch.ToArray();
        RecordBatchHeader.Stamp(batch, message.Offset, LeaderEpoch.None);
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            json.WriteStartObject();
            new MessageFields(json).Write(message.Partition.Value, record, reader.Header.Lane);
            DeliveryTimes.Write(json, message.DeliverAt);
            json.WriteString("producer"u8, message.Producer);
            json.WriteEndObject();
        }
    }
}
