using GoQueue.Broker.Tracing;
using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Traces;

/// <summary>OpenAPI descriptions of the message trace endpoints.</summary>
internal static class TraceDocs
{
    private const string Traces = "Traces";

    private const string MessageExample = """
        {"traceId":"4bf92f3577b34da6a3ce929d0e0e4736","topic":"orders","partition":2,"offset":41,"status":"acked","startedMs":1767225600000,"durationMs":18,
         "traceparent":"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01","key":"customer-17",
         "events":[{"timeMs":1767225600000,"step":"received","node":"n1","topic":"orders","partition":2,"offset":41,"group":null,"consumer":null,"attempt":null,"reason":null,"untilMs":null},
                   {"timeMs":1767225600018,"step":"acked","node":"n1","topic":"orders","partition":2,"offset":41,"group":"billing","consumer":"c7","attempt":1,"reason":null,"untilMs":null}]}
        """;

    private const string ResponseExample = $$"""{"messages":[{{MessageExample}}],"silentNodes":[]}""";

    private static readonly Parameter Limit = new(
        "limit",
        "integer",
        $"Maximum messages, 1 to {TraceSearch.MaxLimit}. Default {TraceAdmin.DefaultLimit}.",
        "20"
    );

    public static readonly EndpointDoc List = new(
        "List the latest traced messages",
        "Includes all trace events of each message. The topic setting tracing selects the messages to trace; failures are "
            + "always traced.",
        Traces,
        [new(200, typeof(V1.TracesSearchResponse), ResponseExample), Fails(400), Fails(503)]
    )
    {
        Parameters = [Limit],
    };

    public static readonly EndpointDoc Get = new(
        "Get the messages of a trace",
        "Use the trace id from a traceparent or the traceId from a response. Returns an empty list if no events were "
            + "recorded or retained.",
        Traces,
        [new(200, typeof(V1.TracesGetResponse), ResponseExample), Fails(400), Fails(503)]
    );

    public static readonly EndpointDoc Search = new(
        "Search traced messages",
        "Returns the messages that match all filters, newest first.",
        Traces,
        [new(200, typeof(V1.TracesSearchResponse), ResponseExample), Fails(400), Fails(404), Fails(503)]
    )
    {
        Parameters =
        [
            new("topic", "string", "Only messages with an event in this topic.", "orders"),
            new("partition", "integer", "Only messages with an event in this partition of the topic.", "2"),
            new("offset", "integer", "Only the message at this offset. Requires topic and partition.", "41"),
            new("key", "string", "Exact key of the message.", "customer-17"),
            new(
                "from",
                "string",
                "Only messages with an event at or after this time: milliseconds since 1970 or RFC 3339.",
                "2026-01-01T00:00:00Z"
            ),
            new("to", "string", "Only messages with an event before this time.", "2026-01-02T00:00:00Z"),
            new(
                "status",
                "string",
                "waiting, scheduled, in-work, retrying, acked, cancelled, dead-lettered or discarded.",
                "dead-lettered"
            ),
            new("minDuration", "string", "Time from the first trace event to the last: a number with ms, s, m, h, d or w.", "500ms"),
            Limit,
        ],
    };

    public static readonly EndpointDoc Stats = new(
        "Get tracing statistics",
        "Returns the trace events that each node has recorded and dropped since it started.",
        Traces,
        [
            new(
                200,
                typeof(V1.TracesDescribeResponse),
                """{"nodes":[{"node":"n1","isKnown":true,"bytes":81920,"maxBytes":134217728,"recorded":412,"dropped":0,"oldestMs":1767225600000}]}"""
            ),
            Fails(503),
        ]
    );
}
