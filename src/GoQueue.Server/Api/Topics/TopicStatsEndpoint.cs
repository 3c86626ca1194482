using System.Text.Json;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Topics;

/// <summary><c>GET /v1/topic/stats</c>: the message count and health of each topic.</summary>
internal sealed class TopicStatsEndpoint(TopicStatsCollector collector)
{
    private static readonly string[] Known = ["topic", "sort", .. NamePage.Parameters];

    public async Task HandleAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, Known);
        NamePage page = NamePage.Read(query, TopicStatsCollector.DefaultPageSize);
        string? only = query.Text("topic");
        TopicOrder? order = query.Keyword("sort") switch
        {
            null or "name" => TopicOrder.Name,
            "size" => TopicOrder.Size,
            "partitions" => TopicOrder.Partitions,
            "created" => TopicOrder.Created,
            "busy" => TopicOrder.Busy,
            "idle" => TopicOrder.Idle,
            _ => null,
        };
        if (order is null)
        {
            query.Refuse("sort", "name, size, partitions, created, busy or idle");
        }

        if (
            query.Error is { } error
            || !(await collector.ListAsync(context, page, order!.Value, only)).TryGet(out TopicStatsAnswer? found, out error)
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        context.Response.Headers.CacheControl = "no-store";
        TopicStatsAnswer response = found with
        {
            Topics = [.. found.Topics.Select(topic => topic with { Name = context.ToExternal(topic.Name) })],
        };
        await JsonReply.SendAsync(context, StatusCodes.Status200OK, response, static (json, in given) =>
            JsonSerializer.Serialize(json, given, TopicJson.Strict.TopicStatsAnswer)
        );
    }
}
