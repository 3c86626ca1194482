using System.Globalization;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Browsing;

/// <summary><c>GET .../messages/{offset}/raw</c>: the value of one message, byte for byte, as a download.</summary>
internal sealed class RawValueEndpoint(RestContext rest)
{
    public async Task HandleAsync(HttpContext context)
    {
        if (!rest.PartitionOf(context).TryGet(out (TopicImage Topic, TopicPartition Partition) target, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        if (
            !long.TryParse((string?)context.Request.RouteValues["offset"], NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        )
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, "the offset in the path must be an integer of 0 or more");
            return;
        }

        Offset offset = new(number);
        using FetchResult read = await rest.Partitions.FetchAsync(
            new FetchRequest(target.Partition, offset, 1, TimeSpan.Zero),
            context.RequestAborted
        );
        if (!read.IsOk)
        {
            await Problem.WriteAsync(context, read.Error);
            return;
        }

        bool isCompacted = target.Topic.Settings.CleanupPolicy.Compacts();
        if (
            !StoredRecord.TrySelect(
                read,
                offset,
                (record, _) => RecordTtl.TryShow(record, rest.Now, isCompacted, out Record shown) ? shown.Value.ToArray() : null,
                out byte[]? value
            ) || value is null
        )
        {
            await Problem.WriteAsync(
                context,
                new Error(
                    ErrorCode.OffsetOutOfRange,
                    $"there is no readable message at offset {offset}: it was removed, has expired, or never existed"
                ),
                StatusCodes.Status404NotFound
            );
            return;
        }

        await rest.Quotas.ChargeReadAsync(context, value.Length);
        HttpResponse response = context.Response;
        response.ContentType = "application/octet-stream"; // prevents browsers from rendering producer data as a page
        response.Headers.ContentDisposition =
            $"attachment; filename=\"{context.ToExternal(target.Topic.Name)}-{target.Partition.Partition.Value}-{offset}.bin\"";
        response.Headers.CacheControl = "no-store";
        response.ContentLength = value.Length;
        await response.Body.WriteAsync(value, context.RequestAborted);
    }
}
