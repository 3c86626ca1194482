using GoQueue.Server.Rest.Browsing;
using GoQueue.Server.Rest.Topics;
using GoQueue.Server.WebConsole;

namespace GoQueue.Server.Rest.Documentation;

/// <summary>The description of what people look at: topics in short, messages over partitions, and who is asking.</summary>
internal static class BrowseDocs
{
    private const string Reading = "Reading";

    public static readonly EndpointDoc Browse = new(
        "Look into a topic",
        "Messages of all partitions in order of time, with the beginnings of their values. Takes no messages from anybody. A search ends after its budget and says how much it has seen; its cursor goes on.",
        Reading,
        [
            new(200, typeof(BrowseAnswer), """
                {"messages":[{"partition":2,"offset":41,"timestamp":1767225600000,"key":"customer-17","value":"first","valueSize":5,"truncated":false,"headers":{},"priority":"normal"}],
                 "searched":50,"left":4711,"cursor":"AQ","unread":[]}
                """),
            Fails(400), Fails(404), Fails(503),
        ])
    {
        Parameters =
        [
            new("order", "string", "newest (the default) or oldest first.", "newest"),
            new("partition", "integer", "Only this one. Needed for topics with more than 256.", "2"),
            new("offset", "string", "With partition: begin with this offset.", "41"),
            new("fromTime", "string", "Begin at this time; milliseconds since 1970 or RFC 3339.", "2026-01-01T00:00:00Z"),
            new("key", "string", "Only messages with exactly this key.", "customer-17"),
            new("header", "string", "Only messages with a header of this name, or with this value: name=value.", "trace=4711"),
            new("text", "string", "Only messages with this text in their value, upper and lower case as written.", "lamp"),
            new("limit", "integer", $"Messages at most, 1 to {BrowseQuery.MaxLimit}; fewer when their values are long. Default {BrowseQuery.UsualLimit}.", "50"),
            new("valueLimit", "integer", $"Bytes of each value, up to {BrowseQuery.MaxValueLimit}. Default {BrowseQuery.UsualValueLimit}.", "1024"),
            new("budgetMs", "integer", $"How long to search, up to {BrowseQuery.MaxBudget}. Default {BrowseQuery.UsualBudget}.", "2000"),
            new("cursor", "string", "The cursor of the answer before, with the same order and partition.", "AQ"),
            new("isolation", "string", "committed (the default) or uncommitted, as for reading a partition.", "committed"),
        ],
    };

    public static readonly EndpointDoc Raw = new(
        "Download a value", "The value of one message, byte for byte; empty for a tombstone.", Reading, [new(200, null), Fails(400), Fails(404), Fails(416), Fails(503)]);

    public static readonly EndpointDoc Decoded = new(
        "Read a value by its schema",
        "As JSON, when the message names its schema by a header schema-id or by the first five bytes of its value, as the serialisers of schema registries do.",
        Reading,
        [new(200, typeof(DecodedAnswer), """{"schemaId":7,"schemaType":"AVRO","json":"{\"id\":4711}","truncated":false}"""), Fails(400), Fails(404), Fails(422), Fails(503)])
    {
        Parameters = [new("valueLimit", "integer", "Letters of the JSON, at most. Default: all.", "65536")],
    };

    public static readonly EndpointDoc State = new(
        "Where a message is",
        "In the log, and for each group that has read its partition. What happened to it before is in its trace (/v1/traces/search).",
        Reading,
        [
            new(200, typeof(MessageStateAnswer), """{"state":"readable","logStartOffset":0,"highWatermark":42,"groups":[{"group":"billing","state":"in-work","paused":false,"consumer":"c7","attempt":3,"leaseMsLeft":12000}]}"""),
            Fails(400), Fails(404), Fails(503),
        ]);

    public static readonly EndpointDoc Stats = new(
        "Topics in figures",
        "A line for each topic: how much it holds, and how many of its partitions are in trouble.",
        "Topics",
        [
            new(200, typeof(TopicStatsAnswer), """
                {"topics":[{"name":"orders","id":"8d9f0b6c2f5e4f0c9a7f6f0f7c1d2e3a","createdMs":1767225600000,"partitions":3,"replicationFactor":3,"cleanupPolicy":"delete","retentionMs":604800000,
                            "offline":0,"underMinInSync":0,"underReplicated":0,"messages":4711}],"total":1,"unmeasured":0}
                """),
            Fails(400), Fails(503),
        ])
    {
        Parameters =
        [
            new("topic", "string", "Only this one.", "orders"),
            new("sort", "string", "What comes first: name (default), or the largest size, the most partitions, the newest by created, busy for the most messages in the last hour, idle for the longest unused.", "size"),
            .. RestDocs.Pages,
        ],
    };

    public static readonly EndpointDoc Session = new(
        "Who is asking",
        "The caller as this node knows it, and what it may do with the cluster. A console also learns what it may do.",
        "Access",
        [new(200, typeof(SessionAnswer), """{"node":"n1","version":"1.0.0","authentication":true,"user":"ann","admin":true,"roles":["admin"],"cluster":["describe","alter"],"console":"read"}"""), Fails(401), Fails(503)]);

    private static Returns Fails(int status) => new(status, typeof(ProblemAnswer));
}
