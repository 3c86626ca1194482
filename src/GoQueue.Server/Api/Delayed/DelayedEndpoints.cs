using System.Globalization;
using System.Text.Json;
using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Api.Reading.Rest;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Delayed;

/// <summary>The REST adapters of the calls for delayed messages.</summary>
internal sealed class DelayedEndpoints(RestContext rest, DelayedService delayed)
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
        V1.DelayedListRequest request = new()
        {
            Topic = (string)context.Request.RouteValues["topic"]!,
            MaxMessages = limit,
            AfterMs = query.NonNegativeInt64("afterMs", 0),
            AfterOffset = query.NonNegativeInt64("afterOffset", 0),
        };
        if (partition >= 0)
        {
            request.Partition = partition;
        }

        query.Error?.OrThrowRpc();
        WaitingMessages waiting = (await delayed.ListPendingAsync(request, context.RequestAborted)).OrThrowRpc();
        UnavailablePartition[]? unavailable = UnavailablePartition.ListOf(
            context,
            waiting.Unavailable.Select(one => (request.Topic, one.Partition))
        );
        await JsonReply.SendAsync(context, StatusCodes.Status200OK, (waiting, unavailable), static (json, in response) =>
        {
            json.WriteStartObject();
            json.WriteStartArray("messages"u8);
            foreach (WaitingMessage message in response.waiting.Messages)
            {
                Write(json, message);
            }

            json.WriteEndArray();
            json.WriteNumber("count"u8, response.waiting.Count);
            UnavailablePartition.Write(json, response.unavailable);
            json.WriteEndObject();
        });
    }

    public async Task GetAsync(HttpContext context)
    {
        V1.DelayedGetRequest request = new();
        (request.Topic, request.ScheduleKey, request.Partition, request.Offset) = MessageOf(context);
        WaitingMessage message = (await delayed.FindAsync(request, context.RequestAborted)).OrThrowRpc();
        await JsonReply.SendAsync(context, StatusCodes.Status200OK, message, static (json, in response) => Write(json, response));
    }

    public static Result<V1.DelayedMoveRequest> ReadMove(MoveDelayedBody body) =>
        DeliveryTimes.CheckInstant(body.DeliverAt, out UnixMillis deliverAt) is { } invalid
            ? new Error(ErrorCode.InvalidArgument, $"deliverAt {invalid}")
            : new V1.DelayedMoveRequest { DeliverAtMs = deliverAt.Value };

    public Error? ReadPath(V1.DelayedMoveRequest request, HttpContext context)
    {
        (request.Topic, request.ScheduleKey, request.Partition, request.Offset) = MessageOf(context);
        return null;
    }

    public Error? ReadPath(V1.DelayedCancelRequest request, HttpContext context)
    {
        (request.Topic, request.ScheduleKey, request.Partition, request.Offset) = MessageOf(context);
        return null;
    }

    /// <summary>The message that the path names, either by schedule key or by partition and offset.</summary>
    private (string Topic, string ScheduleKey, int Partition, long Offset) MessageOf(HttpContext context)
    {
        RouteValueDictionary path = context.Request.RouteValues;
        if (path[KeyParameter] is string key)
        {
            return (rest.TopicOf(context).OrThrowRpc().Name, key, 0, 0);
        }

        (TopicImage topic, TopicPartition partition) = rest.PartitionOf(context).OrThrowRpc();
        return
            long.TryParse((string)path["offset"]!, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            && offset < long.MaxValue / 4
            ? (topic.Name, string.Empty, partition.Partition.Value, offset)
            : throw GrpcErrors.Of(ErrorCode.InvalidArgument, "the offset in the path must be an integer of 0 or more");
    }

    /// <summary>Writes a pending message as consumers will see it, except that delivery assigns a new offset and timestamp.</summary>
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
