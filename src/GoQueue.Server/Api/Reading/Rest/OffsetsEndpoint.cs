using System.Globalization;
using System.Text.Json;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading.Rest;

/// <summary>
/// <c>GET /v1/topics/{topic}/partitions/{partition}/offsets</c>: start and end, and with <c>?time=</c> the first offset at or after it.
/// </summary>
internal sealed class OffsetsEndpoint(RestContext rest)
{
    private static readonly string[] Known = ["time"];

    public async Task HandleAsync(HttpContext context)
    {
        if (!rest.PartitionOf(context).TryGet(out (Metadata.Topics.TopicImage Topic, TopicPartition Partition) target, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        QueryReader query = new(context.Request.Query, Known);
        UnixMillis? time = query.Time("time");
        if (query.Error is { } rejection)
        {
            await Problem.WriteAsync(context, rejection);
            return;
        }

        Offset found = Offset.None;
        if (
            time is { } asked
            && !(await rest.Partitions.OffsetForTimeAsync(target.Partition, asked, context.RequestAborted)).TryGet(out found, out error)
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        if (!(await rest.Partitions.OffsetsAsync(target.Partition, context.RequestAborted)).TryGet(out PartitionOffsets range, out error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        await JsonReply.SendAsync(
            context,
            StatusCodes.Status200OK,
            (
                Topic: context.ToExternal(target.Topic.Name),
                Partition: target.Partition.Partition.Value,
                Range: range,
                Time: time,
                Found: found
            ),
            static (json, in response) =>
            {
                json.WriteStartObject();
                json.WriteString("topic"u8, response.Topic);
                json.WriteNumber("partition"u8, response.Partition);
                json.WriteNumber("logStartOffset"u8, response.Range.LogStart.Value);
                json.WriteNumber("highWatermark"u8, response.Range.HighWatermark.Value);
                json.WriteNumber("lastStableOffset"u8, response.Range.LastStable.Value);
                if (response.Time is not null)
                {
                    json.WritePropertyName("offset"u8);
                    WriteNullable(json, response.Found);
                }

                json.WriteEndObject();
            }
        );
    }

    /// <summary>Reads <c>?before</c>. The parameter is required, so that omitting it cannot delete every message.</summary>
    public static void ReadBefore(V1.DeleteMessagesRequest request, QueryReader query)
    {
        string? text = query.Text("before");
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long offset))
        {
            request.BeforeOffset = offset;
        }
        else if (text != "latest")
        {
            query.Refuse("before", "the offset of the first message to keep, or latest to delete all messages");
        }
    }

    public Error? ReadPartition(V1.DeleteMessagesRequest request, HttpContext context)
    {
        if (!rest.PartitionOf(context).TryGet(out (TopicImage Topic, TopicPartition Partition) target, out Error error))
        {
            return error;
        }

        (request.Topic, request.Partition) = (target.Topic.Name, target.Partition.Partition.Value);
        return null;
    }

    private static void WriteNullable(Utf8JsonWriter json, Offset offset)
    {
        if (offset.IsNone)
        {
            json.WriteNullValue();
        }
        else
        {
            json.WriteNumberValue(offset.Value);
        }
    }
}
