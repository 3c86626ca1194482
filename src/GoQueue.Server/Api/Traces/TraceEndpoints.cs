using System.Globalization;
using GoQueue.Broker.Tracing;
using GoQueue.Contracts.Json;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Traces;

/// <summary><c>/v1/traces</c>: the recorded lives of messages, from any node. Answers are the messages of the protocol in JSON (proto/goqueue/v1/traces.proto).</summary>
internal sealed class TraceEndpoints(TraceAdmin admin)
{
    private static readonly string[] ListParameters = ["limit"];
    private static readonly string[] SearchParameters = ["topic", "partition", "offset", "key", "from", "to", "status", "minDuration", "limit"];
    private static readonly string[] Statuses = [.. V1.TracesReflection.Descriptor.EnumTypes.Single(static type => type.Name == nameof(V1.MessageStatus)).Values.Skip(1).Select(MessageJson.NameOf)];

    public async Task ListAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, ListParameters);
        V1.TracesSearchRequest request = new() { Limit = Limit(query) };
        await AnswerAsync(context, query, () => admin.SearchAsync(request, context, context.RequestAborted));
    }

    public async Task SearchAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, SearchParameters);
        V1.TracesSearchRequest request = new()
        {
            Topic = query.Text("topic") ?? string.Empty,
            Key = query.Text("key") ?? string.Empty,
            FromMs = query.Time("from")?.Value ?? 0,
            ToMs = query.Time("to")?.Value ?? 0,
            Limit = Limit(query),
        };
        if (query.Has("partition"))
        {
            request.Partition = query.Number("partition", 0, 0, int.MaxValue);
        }

        if (query.Text("offset") is { } offset)
        {
            request.Offset = long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : -1;
            if (request.Offset < 0)
            {
                query.Refuse("offset", "an integer of 0 or more");
            }
        }

        if (query.Text("status") is { } status)
        {
            request.Status = (V1.MessageStatus)(Array.IndexOf(Statuses, status) + 1);
            if (request.Status == V1.MessageStatus.Unspecified)
            {
                query.Refuse("status", string.Join(", ", Statuses));
            }
        }

        if (query.Text("minDuration") is { } text)
        {
            if (OptionKinds.TryDuration(text, out TimeSpan least))
            {
                request.MinDurationMs = (long)least.TotalMilliseconds;
            }
            else
            {
                query.Refuse("minDuration", "a number with ms, s, m, h or d, such as 500ms");
            }
        }

        await AnswerAsync(context, query, () => admin.SearchAsync(request, context, context.RequestAborted));
    }

    public async Task GetAsync(HttpContext context)
    {
        string id = context.Request.RouteValues["traceId"] as string ?? string.Empty;
        await JsonReply.AnswerAsync(context, await admin.GetAsync(new V1.TracesGetRequest { TraceId = id }, context, context.RequestAborted), static answer => answer);
    }

    public async Task DescribeAsync(HttpContext context) => await JsonReply.AnswerAsync(context, await admin.DescribeAsync(context.RequestAborted), static answer => answer);

    private static int Limit(QueryReader query) => query.Number("limit", TraceAdmin.DefaultLimit, 1, TraceSearch.MaxLimit);

    private static async Task AnswerAsync(HttpContext context, QueryReader query, Func<ValueTask<Result<V1.TracesSearchResponse>>> search)
    {
        if (query.Error is { } wrong)
        {
            await Problem.WriteAsync(context, wrong);
            return;
        }

        await JsonReply.AnswerAsync(context, await search(), static answer => answer);
    }
}
