using System.Globalization;
using GoQueue.Broker.Tracing;
using GoQueue.Contracts.Json;
using GoQueue.Core.Text;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Traces;

/// <summary>Reads a trace search from the query parameters of a REST request.</summary>
internal static class TraceQueryString
{
    public static readonly string[] SearchParameters =
    [
        "topic",
        "partition",
        "offset",
        "key",
        "from",
        "to",
        "status",
        "minDuration",
        "limit",
    ];

    private static readonly string[] Statuses =
    [
        .. V1
            .TracesReflection.Descriptor.EnumTypes.Single(static type => type.Name == nameof(V1.MessageStatus))
            .Values.Skip(1)
            .Select(MessageJson.NameOf),
    ];

    public static void ReadLimit(V1.TracesSearchRequest request, QueryReader query) =>
        request.Limit = query.Number("limit", TraceAdmin.DefaultLimit, 1, TraceSearch.MaxLimit);

    public static void ReadSearch(V1.TracesSearchRequest request, QueryReader query)
    {
        request.Topic = query.Text("topic") ?? string.Empty;
        request.Key = query.Text("key") ?? string.Empty;
        request.FromMs = query.Time("from")?.Value ?? 0;
        request.ToMs = query.Time("to")?.Value ?? 0;
        ReadLimit(request, query);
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

        if (query.Keyword("status") is { } status)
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
                query.Refuse("minDuration", $"a duration such as 500ms: {DurationParser.Expected}");
            }
        }
    }
}
