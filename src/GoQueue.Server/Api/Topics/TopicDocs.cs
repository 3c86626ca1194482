using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>The OpenAPI descriptions of the routes that manage topics.</summary>
internal static class TopicDocs
{
    private const string Topics = "Topics";

    private const string TopicExample = """
        {"name":"orders","id":"8d9f0b6c2f5e4f0c9a7f6f0f7c1d2e3a","version":7,"createdMs":1767225600000,
         "settings":{"retentionHours":168,"retentionMs":604800000,"retentionBytes":-1,"segmentBytes":67108864,"segmentMs":604800000,
                     "cleanupPolicy":"delete","maxMessageBytes":1048576,"flushMode":"flush","flushIntervalMs":1000,
                     "replicationFactor":3,"minInSyncReplicas":2,"uncleanLeaderElection":false},
         "partitions":[{"partition":0,"firstHash":0,"lastHash":4294967295,"leader":"n1","leaderEpoch":0,
                        "replicas":["n1","n2","n3"],"inSync":["n1","n2","n3"],"eligibleLeaders":[],"partitionEpoch":0}]}
        """;

    public static readonly EndpointDoc CreateTopic = new(
        "Create a topic",
        "Returns when the topic exists and accepts messages.",
        Topics,
        [new(201, typeof(TopicAnswer), TopicExample), Fails(400), Fails(409)]
    )
    {
        Body = new Takes(
            typeof(CreateTopicBody),
            """{"name":"orders","partitions":3,"settings":{"retentionHours":72,"cleanupPolicy":"delete"}}"""
        ),
    };

    public static readonly EndpointDoc ListTopics = new(
        "List topics",
        "Returns the topics in ordinal order of their names: all topics, unless a page is requested.",
        Topics,
        [new(200, typeof(TopicListAnswer), $$"""{"topics":[{{TopicExample}}]}"""), Fails(400)]
    )
    {
        Parameters = Pages,
    };

    public static readonly EndpointDoc GetTopic = new(
        "Get a topic",
        "Includes the default values of the settings. The ETag is the topic's version.",
        Topics,
        [new(200, typeof(TopicAnswer), TopicExample), Fails(400), Fails(404)]
    );

    public static readonly EndpointDoc AlterTopic = new(
        "Change settings of a topic",
        "Takes effect immediately. Omitted settings are unchanged. With If-Match or expectedVersion, the change applies only if the "
            + "topic still has that version.",
        Topics,
        [new(200, typeof(TopicAnswer), TopicExample), Fails(400), Fails(404), Fails(412)]
    )
    {
        Body = new Takes(typeof(AlterTopicBody), """{"settings":{"retentionHours":24},"expectedVersion":7}"""),
        Parameters = [new("If-Match", "string", "The version in quotes, as in the ETag.", "\"7\"", IsHeader: true)],
    };

    public static readonly EndpointDoc AddPartitions = new(
        "Add partitions to a topic",
        "Splits the widest key ranges in half while the topic stays online. New messages with keys in a moved half go to the new "
            + "partition; existing messages are not moved.",
        Topics,
        [new(200, typeof(TopicAnswer), TopicExample), Fails(400), Fails(404), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(AddPartitionsBody), """{"total":6,"expectedVersion":7}"""),
        Parameters = [new("If-Match", "string", "The version in quotes, as in the ETag.", "\"7\"", IsHeader: true)],
    };

    public static readonly EndpointDoc DeleteTopic = new(
        "Delete a topic",
        "Deletes the topic and its contents. Reads and writes then fail, and the name can be reused. The topic can be restored for the duration of topics.deleted-retention (one day by default).",
        Topics,
        [
            new(204, null),
            new(200, typeof(V1.TopicDeletion), """{"name":"orders","version":7,"partitions":3,"messages":1200,"groups":2}"""),
            Fails(400),
            Fails(404),
            Fails(412),
        ]
    )
    {
        Parameters =
        [
            new("dryRun", "boolean", "Returns what would be deleted (200), and deletes nothing.", "false"),
            new(
                "expectedVersion",
                "integer",
                "The version from the dry run. The request fails (412) if the topic has since been changed or re-created.",
                "7"
            ),
            new(
                "now",
                "boolean",
                "Deletes permanently and frees the disk space immediately. If no topic has this name, permanently removes the deleted topics that had it.",
                "false"
            ),
        ],
    };

    public static readonly EndpointDoc ListDeletedTopics = new(
        "List deleted topics",
        "Returns the topics that can be restored, most recently deleted first.",
        Topics,
        [
            new(
                200,
                typeof(V1.ListDeletedTopicsResponse),
                """{"topics":[{"name":"orders","id":"8d9f0b6c2f5e4f0c9a7f6f0f7c1d2e3a","partitions":3,"deletedMs":1767225600000,"keptUntilMs":1767312000000,"settings":{"retentionMs":604800000}}]}"""
            ),
        ]
    );

    public static readonly EndpointDoc RestoreTopic = new(
        "Restore a deleted topic",
        "Restores the messages, settings, committed offsets and delayed messages. The time during which the topic was "
            + "deleted does not count toward retention.",
        Topics,
        [new(200, typeof(TopicAnswer), TopicExample), Fails(400), Fails(404), Fails(409)]
    )
    {
        Body = new Takes(typeof(V1.RestoreTopicRequest), """{"newTopic":"orders-restored","dryRun":true}"""),
    };

    public static readonly EndpointDoc Stats = new(
        "Get topic statistics",
        "Returns the size of each topic and the number of its unhealthy partitions.",
        "Topics",
        [
            new(
                200,
                typeof(TopicStatsAnswer),
                """
                {"topics":[{"name":"orders","id":"8d9f0b6c2f5e4f0c9a7f6f0f7c1d2e3a","createdMs":1767225600000,"partitions":3,"replicationFactor":3,"cleanupPolicy":"delete","retentionMs":604800000,
                            "offline":0,"underMinInSync":0,"underReplicated":0,"messages":4711}],"total":1,"unmeasured":0}
                """
            ),
            Fails(400),
            Fails(503),
        ]
    )
    {
        Parameters =
        [
            new("topic", "string", "Only this topic.", "orders"),
            new(
                "sort",
                "string",
                "Sort order: name (default), size (largest first), partitions (most first), created (newest first), busy (most messages in the last hour first) or idle (longest unused first).",
                "size"
            ),
            .. Pages,
        ],
    };
}
