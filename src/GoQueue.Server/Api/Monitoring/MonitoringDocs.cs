using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Monitoring;

/// <summary>OpenAPI descriptions of the monitoring endpoints.</summary>
internal static class MonitoringDocs
{
    private const string Tag = "Monitoring";

    private const string Group = """
        {"group":"billing","type":"shared","activity":"active","paused":false,"fallingBehind":false,"activeConsumers":1,
        "topics":["orders"],"lag":12,"inFlight":2,"unavailablePartitions":0,
        "publishRate":40,"ackRate":39.5,"failureRate":0.5,"deadLetterRate":0,"ready":9,"oldestReadyAgeMs":250,"retrying":1,"dead":0}
        """;

    private const string Consumer = """
        {"consumer":"worker-1","active":true,"lastPollAgeMs":120,"inFlight":2,"ackRate":39.5,"failureRate":0.5}
        """;

    private const string Partitions = """
        {"partitions":[{"partition":0,"logStart":0,"highWatermark":130,"messages":120,"sizeBytes":20480}],"unavailablePartitions":[]}
        """;

    private const string History = """
        {"points":[{"timeMs":1767225600000,"lag":12,"publishRate":40,"ackRate":39.5,"failureRate":0.5,"deadLetterRate":0}]}
        """;

    public static readonly EndpointDoc ListGroupStats = new(
        "List group statistics",
        "Returns the activity state, lag and rates of each group. Rates are messages per second over the last minute.",
        Tag,
        [
            new(200, typeof(V1.ListGroupStatsResponse), $$"""{"groups":[{{Group}}],"nextPageToken":null,"total":1}"""),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    )
    {
        Parameters =
        [
            new("topic", "string", "Only the groups that consume this topic, with their counts in this topic.", "orders"),
            new("needsAttention", "boolean", "Only groups that are stalled, falling behind or dead-lettering.", "true"),
            new("search", "string", "Only names that contain this text, ignoring case.", "bill"),
            new("pageSize", "integer", "1 to 1000. Default 1000.", "100"),
            new("pageToken", "string", "The nextPageToken of the previous page.", "audit"),
        ],
    };

    public static readonly EndpointDoc ListConsumers = new(
        "List the consumers of a group",
        "Returns the consumers that hold leases or made a request in the last five minutes, and the statistics of the group.",
        Tag,
        [
            new(200, typeof(V1.ListConsumersResponse), $$"""{"stats":{{Group}},"consumers":[{{Consumer}}]}"""),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    );

    public static readonly EndpointDoc ListPartitionStats = new(
        "List partition statistics",
        "Returns the offsets, message count and size of each partition.",
        Tag,
        [new(200, typeof(V1.ListPartitionStatsResponse), Partitions), Fails(400), Fails(404), Fails(503)]
    );

    public static readonly EndpointDoc GetClusterHistory = new(
        "Get the history of the cluster",
        "Returns lag, message rates, byte rates and latencies for the last hour, in intervals of 10 seconds.",
        Tag,
        [new(200, typeof(V1.GetClusterHistoryResponse), History), Fails(503)]
    );

    public static readonly EndpointDoc GetTopicHistory = new(
        "Get the history of a topic",
        "Returns lag and message rates for the last hour, summed over the groups that the caller may see.",
        Tag,
        [new(200, typeof(V1.GetTopicHistoryResponse), History), Fails(400), Fails(404), Fails(503)]
    );

    public static readonly EndpointDoc GetGroupHistory = new(
        "Get the history of a group",
        "Returns lag and message rates for the last hour, summed over the topics of the group.",
        Tag,
        [new(200, typeof(V1.GetGroupHistoryResponse), History), Fails(400), Fails(404), Fails(503)]
    );
}
