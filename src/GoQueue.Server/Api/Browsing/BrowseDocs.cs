using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;

namespace GoQueue.Server.Api.Browsing;

/// <summary>OpenAPI descriptions of the topic statistics, message browsing and session endpoints.</summary>
internal static class BrowseDocs
{
    private const string Reading = "Reading";

    public static readonly EndpointDoc Browse = new(
        "Browse a topic",
        "Returns messages from all partitions in timestamp order, with truncated values. Browsing does not affect consumers. A "
            + "search stops when its time budget runs out and reports how much it scanned; use the cursor to continue.",
        Reading,
        [
            new(
                200,
                typeof(BrowseAnswer),
                """
                {"messages":[{"partition":2,"offset":41,"timestamp":1767225600000,"key":"customer-17","value":"first","valueSize":5,"truncated":false,"headers":{},"priority":"normal"}],
                 "searched":50,"left":4711,"cursor":"AQ","unread":[]}
                """
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    )
    {
        Parameters =
        [
            new("order", "string", "newest (the default) or oldest first.", "newest"),
            new("partition", "integer", "Browse only this partition. Required for topics with more than 256 partitions.", "2"),
            new("offset", "string", "Start at this offset. Requires partition.", "41"),
            new("fromTime", "string", "Start at this time: milliseconds since 1970 or RFC 3339.", "2026-01-01T00:00:00Z"),
            new("key", "string", "Only messages with exactly this key.", "customer-17"),
            new("header", "string", "Only messages with a header of this name, or with this value: name=value.", "trace=4711"),
            new("text", "string", "Only messages whose value contains this text (case-sensitive).", "lamp"),
            new(
                "limit",
                "integer",
                $"Maximum messages, 1 to {BrowseQuery.MaxLimit}. Fewer are returned if the values are long. Default {BrowseQuery.DefaultLimit}.",
                "50"
            ),
            new(
                "valueLimit",
                "integer",
                $"Maximum bytes of each value, up to {BrowseQuery.MaxValueLimit}. Default {BrowseQuery.DefaultValueLimit}.",
                "1024"
            ),
            new(
                "budgetMs",
                "integer",
                $"Time budget of the search, up to {BrowseQuery.MaxBudget}. Default {BrowseQuery.DefaultBudget}.",
                "2000"
            ),
            new("cursor", "string", "The cursor from the previous response. Use the same order and partition.", "AQ"),
            new("isolation", "string", "committed (the default) or uncommitted, as for reading a partition.", "committed"),
        ],
    };

    public static readonly EndpointDoc Raw = new(
        "Download a value",
        "Returns the raw bytes of one message value; empty for a tombstone.",
        Reading,
        [new(200, null), Fails(400), Fails(404), Fails(416), Fails(503)]
    );

    public static readonly EndpointDoc Decoded = new(
        "Decode a value with its schema",
        "Returns the value as JSON. The message must specify its schema in the header schema-id or in the first five bytes of its "
            + "value, as schema registry serializers do.",
        Reading,
        [
            new(200, typeof(DecodedAnswer), """{"schemaId":7,"schemaType":"AVRO","json":"{\"id\":4711}","truncated":false}"""),
            Fails(400),
            Fails(404),
            Fails(422),
            Fails(503),
        ]
    )
    {
        Parameters = [new("valueLimit", "integer", "Maximum characters of the JSON. Default: no limit.", "65536")],
    };

    public static readonly EndpointDoc State = new(
        "Get the state of a message",
        "Returns the state of the message in the log and in each group that has consumed from its partition. For its history, see "
            + "its trace (/v1/traces/search).",
        Reading,
        [
            new(
                200,
                typeof(MessageStateAnswer),
                """{"state":"readable","logStartOffset":0,"highWatermark":42,"groups":[{"group":"billing","state":"in-work","paused":false,"consumer":"c7","attempt":3,"leaseMsLeft":12000}]}"""
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    );
}
