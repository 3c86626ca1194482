using GoQueue.Core;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>Implements <c>ListTopicStats</c> using <see cref="TopicStatsCollector"/>.</summary>
internal sealed class TopicStatsCall(TopicStatsCollector collector)
{
    public async ValueTask<Result<V1.ListTopicStatsResponse>> HandleAsync(V1.ListTopicStatsRequest request, HttpContext http)
    {
        TopicOrder order = Enum.IsDefined((TopicOrder)request.Order)
            ? (TopicOrder)request.Order
            : throw GrpcErrors.Of(ErrorCode.InvalidArgument, $"unknown sort order {(int)request.Order}");
        NamePage page = NamePage
            .Of(request.Search, request.HasPageSize ? request.PageSize : TopicStatsCollector.DefaultPageSize, request.PageToken)
            .OrThrowRpc() with
        {
            Prefix = request.Prefix,
        };
        TopicStatsAnswer found = (await collector.ListAsync(http, page, order, only: null)).OrThrowRpc();
        return new V1.ListTopicStatsResponse
        {
            Topics = { found.Topics.Select(ToWire) },
            NextPageToken = found.NextPageToken ?? string.Empty,
            Total = found.Total,
            Unmeasured = found.Unmeasured,
        };
    }

    private static V1.TopicStats ToWire(TopicStats line)
    {
        V1.TopicStats wire = new()
        {
            Topic = line.Name,
            CreatedMs = line.CreatedMs,
            Partitions = line.Partitions,
            ReplicationFactor = line.ReplicationFactor,
            Offline = line.Offline,
            UnderMinInSync = line.UnderMinInSync,
            UnderReplicated = line.UnderReplicated,
        };
        if (line.Messages is { } messages)
        {
            wire.Messages = messages;
        }

        if (line.SizeBytes is { } size)
        {
            wire.SizeBytes = size;
        }

        if (line.OldestMs is { } oldest)
        {
            wire.OldestMs = oldest;
        }

        if (line.LastHourMessages is { } recent)
        {
            wire.LastHourMessages = recent;
        }

        if (line.LastUsedMs is { } used)
        {
            wire.LastUsedMs = used;
        }

        return wire;
    }
}
