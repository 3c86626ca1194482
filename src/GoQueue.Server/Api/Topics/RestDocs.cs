using GoQueue.Server.Api.Reading;
using GoQueue.Server.Api.Reading.Rest;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>The description of every REST endpoint, with the examples that the documentation page offers to try.</summary>
internal static class RestDocs
{
    private const string Topics = "Topics";
    private const string Publishing = "Publishing";
    private const string Reading = "Reading";

    private const string TopicExample = """
        {"name":"orders","id":"8d9f0b6c2f5e4f0c9a7f6f0f7c1d2e3a","version":7,"createdMs":1767225600000,
         "settings":{"retentionHours":168,"retentionMs":604800000,"retentionBytes":-1,"segmentBytes":67108864,"segmentMs":604800000,
                     "cleanupPolicy":"delete","maxMessageBytes":1048576,"flushMode":"flush","flushIntervalMs":1000,
                     "replicationFactor":3,"minInSyncReplicas":2,"uncleanLeaderElection":false},
         "partitions":[{"partition":0,"firstHash":0,"lastHash":4294967295,"leader":"n1","leaderEpoch":0,
                        "replicas":["n1","n2","n3"],"inSync":["n1","n2","n3"],"eligibleLeaders":[],"partitionEpoch":0}]}
        """;

    private const string PublishedExample = """
        {"topic":"orders","partition":2,"offset":41,"timestamp":1767225600000,"durability":{"acks":"all","replicas":1,"flushed":true}}
        """;

    /// <summary>Of lists of topics and groups.</summary>
    internal static readonly Parameter[] Pages =
    [
        new("prefix", "string", "Only names with this prefix.", "orders"),
        new("search", "string", "Only names that contain this text (case-insensitive).", "order"),
        new("pageSize", "integer", $"Page size, 1 to {NamePage.MaxSize}.", "100"),
        new("pageToken", "string", "The nextPageToken of the previous page.", "orders"),
    ];

    private static readonly Parameter Acks = new(
        "acks", "string", "When the broker responds: all (the default; after every in-sync replica has the message), leader, or none (immediately, with no durability guarantee).", "all");

    public static readonly EndpointDoc CreateTopic = new(
        "Create a topic",
            "Returns when the topic exists and accepts messages.", Topics, [new(201, typeof(TopicAnswer), TopicExample), Fails(400), Fails(409)])
    {
        Body = new Takes(typeof(CreateTopicBody), """{"name":"orders","partitions":3,"settings":{"retentionHours":72,"cleanupPolicy":"delete"}}"""),
    };

    public static readonly EndpointDoc ListTopics = new(
        "List topics", "Returns the topics in ordinal order of their names: all topics, unless a page is requested.", Topics, [new(200, typeof(TopicListAnswer), $$"""{"topics":[{{TopicExample}}]}"""), Fails(400)])
    {
        Parameters = Pages,
    };

    public static readonly EndpointDoc GetTopic = new(
        "Get a topic",
            "Includes the default values of the settings. The ETag is the topic's version.", Topics, [new(200, typeof(TopicAnswer), TopicExample), Fails(400), Fails(404)]);

    public static readonly EndpointDoc AlterTopic = new(
        "Change settings of a topic",
        "Takes effect immediately. Omitted settings are unchanged. With If-Match or expectedVersion, the change applies only if the "
            + "topic still has that version.",
        Topics,
        [new(200, typeof(TopicAnswer), TopicExample), Fails(400), Fails(404), Fails(412)])
    {
        Body = new Takes(typeof(AlterTopicBody), """{"settings":{"retentionHours":24},"expectedVersion":7}"""),
        Parameters = [new("If-Match", "string", "The version in quotes, as in the ETag.", "\"7\"", IsHeader: true)],
    };

    public static readonly EndpointDoc AddPartitions = new(
        "Add partitions to a topic",
        "Splits the widest key ranges in half while the topic stays online. New messages with keys in a moved half go to the new "
            + "partition; existing messages are not moved.",
        Topics,
        [new(200, typeof(TopicAnswer), TopicExample), Fails(400), Fails(404), Fails(412), Fails(503)])
    {
        Body = new Takes(typeof(AddPartitionsBody), """{"total":6,"expectedVersion":7}"""),
        Parameters = [new("If-Match", "string", "The version in quotes, as in the ETag.", "\"7\"", IsHeader: true)],
    };

    public static readonly EndpointDoc DeleteTopic = new(
        "Delete a topic", "Deletes the topic and its contents. Reads and writes then fail, and the name can be reused. The topic can be restored for the duration of topics.deleted-retention (one day by default).", Topics, [new(204, null), new(200, typeof(V1.TopicDeletion), """{"name":"orders","version":7,"partitions":3,"messages":1200,"groups":2}"""), Fails(400), Fails(404), Fails(412)])
    {
        Parameters =
        [
            new("dryRun", "boolean", "Returns what would be deleted (200), and deletes nothing.", "false"),
            new("expectedVersion", "integer", "The version from the dry run. The request fails (412) if the topic has since been changed or re-created.", "7"),
            new("now", "boolean", "Deletes permanently and frees the disk space immediately. If no topic has this name, permanently removes the deleted topics that had it.", "false"),
        ],
    };

    public static readonly EndpointDoc ListDeletedTopics = new(
        "List deleted topics", "Returns the topics that can be restored, most recently deleted first.", Topics,
        [new(200, typeof(V1.ListDeletedTopicsResponse), """{"topics":[{"name":"orders","id":"8d9f0b6c2f5e4f0c9a7f6f0f7c1d2e3a","partitions":3,"deletedMs":1767225600000,"keptUntilMs":1767312000000,"settings":{"retentionMs":604800000}}]}""")]);

    public static readonly EndpointDoc RestoreTopic = new(
        "Restore a deleted topic",
            "Restores the messages, settings, committed offsets and delayed messages. The time during which the topic was "
            + "deleted does not count toward retention.", Topics,
        [new(200, typeof(TopicAnswer), TopicExample), Fails(400), Fails(404), Fails(409)])
    {
        Body = new Takes(typeof(V1.RestoreTopicRequest), """{"newTopic":"orders-restored","dryRun":true}"""),
    };

    private static readonly Parameter Producer = new(
        "producer", "integer", "The value from POST /v1/producers; requires number. The unchanged request can then be retried until it succeeds, without storing duplicates.", "17");

    private static readonly Parameter Number = new(
        "number", "integer", "Request sequence number, 0 to 32767; requires producer. Increase it for each new request and keep it for a retry. Send one request at a time. After the last number, get a new producer.", "0");

    private static readonly Parameter IdempotencyKey = new(
        "Idempotency-Key", "string", "The messageId of the message. In a batch, each id is the key, a slash and the zero-based index of the message. A retry within the topic's deduplicationWindow stores no duplicates.", "8e03978e-40d5-43e8-bc93-6894a57f9324", IsHeader: true);

    public static readonly EndpointDoc Producers = new(
        "Get an idempotent producer",
            "Returns a producer identity with which the broker deduplicates retried publishes. It expires after one day "
            + "without a publish.", Publishing,
        [new(200, typeof(ProducerAnswer), """{"producer":17}"""), Fails(503)]);

    public static readonly EndpointDoc Publish = new(
        "Publish a message",
        "A JSON string value is stored as its UTF-8 bytes, any other JSON value as its compact text, null as a tombstone. After a "
            + "timeout, the outcome is unknown.",
        Publishing,
        [new(200, typeof(PublishAnswer), PublishedExample), Fails(400), Fails(404), Fails(413), Fails(415), Fails(429), Fails(503), Fails(507)])
    {
        Body = new Takes(typeof(PublishBody), """{"key":"customer-17","value":{"item":"lamp","count":2},"headers":{"trace":"4711"},"priority":"normal"}"""),
        Parameters = [Acks, Producer, Number, IdempotencyKey],
    };

    public static readonly EndpointDoc Batch = new(
        "Publish a batch of messages",
        "If any message is invalid, the whole request is rejected. Otherwise, the response has one result per message, in order. "
            + "Returns 207 if only some messages were stored.",
        Publishing,
        [
            new(200, typeof(BatchAnswer), """{"topic":"orders","results":[{"partition":2,"offset":41,"timestamp":1767225600000}],"failed":0,"durability":{"acks":"all","replicas":1,"flushed":true}}"""),
            new(207, typeof(BatchAnswer)), Fails(400), Fails(404), Fails(413), Fails(429), Fails(503), Fails(507),
        ])
    {
        Body = new Takes(typeof(BatchBody), """{"messages":[{"key":"customer-17","value":"first"},{"key":"customer-17","value":"second"}]}"""),
        Parameters = [Acks, Producer, Number, IdempotencyKey],
    };

    public static readonly EndpointDoc Messages = new(
        "Read messages",
        "Returns consecutive messages of a partition in log order, starting at an offset or a time. Supports long polling for the "
            + "first message.",
        Reading,
        [
            new(200, typeof(MessagesAnswer), """{"messages":[{"partition":2,"offset":41,"timestamp":1767225600000,"key":"customer-17","value":"first","headers":{},"priority":"normal"}],"nextOffset":42,"lastEpoch":3,"highWatermark":42,"logStartOffset":0,"topicId":"5f0c6e0a6a1b4d0f9f0c2f6b7f0e4c11"}"""),
            Fails(400), Fails(404), Fails(409), Fails(416), Fails(503),
        ])
    {
        Parameters =
        [
            new("offset", "string", "First offset to read: a number, earliest (the default) or latest.", "0"),
            new("fromTime", "string", "Alternative to offset: start at the first message with a timestamp at or after this time, in milliseconds since 1970 or RFC 3339.", "2026-01-01T00:00:00Z"),
            new("lastEpoch", "integer", "With offset: the lastEpoch from the response that returned the offset as nextOffset. Fails with LOG_TRUNCATED (409), divergingOffset and divergingEpoch if an unclean election removed messages that were read.", "3"),
            new("topicId", "string", "With offset: the topicId from the same response. Fails with LOG_TRUNCATED (409) and divergingOffset 0 if the topic was deleted and re-created.", "5f0c6e0a6a1b4d0f9f0c2f6b7f0e4c11"),
            new("limit", "integer", $"Maximum messages, 1 to {MessagesQuery.MaxLimit}. Default {MessagesQuery.DefaultLimit}.", "100"),
            new("maxBytes", "integer", $"Maximum bytes of keys and values after the first message, up to {MessagesQuery.MostBytes}. Default {MessagesQuery.DefaultBytes}.", "1048576"),
            new("isolation", "string", "committed (the default) skips aborted transactions and stops at the earliest open transaction; uncommitted returns all stored messages.", "committed"),
            new("valueLimit", "integer", "Maximum bytes of each value. The response then includes valueSize (the full length) and truncated. Text is truncated at a character boundary.", "1024"),
            new("waitMs", "integer", $"How long to wait for the first message, up to {MessagesQuery.MaxWaitMillis}. Default 0.", "0"),
        ],
    };

    public static readonly EndpointDoc DeleteMessages = new(
        "Delete messages",
        "Permanently deletes all messages before an offset of a partition, for all consumers. Pending delayed messages and "
            + "committed offsets are kept. Returns the new log start offset. Not supported for compacted topics.",
        Topics,
        [new(200, typeof(V1.DeleteMessagesResponse), """{"logStartOffset":41}"""), Fails(400), Fails(404), Fails(412), Fails(416), Fails(503)])
    {
        Parameters = [new("before", "string", "The first offset to keep; latest deletes all existing messages.", "41")],
    };

    public static readonly EndpointDoc Offsets = new(
        "Get the offsets of a partition",
        "Returns the start and end offsets and, if time is specified, the first offset at or after that time.",
        Reading,
        [new(200, typeof(OffsetsAnswer), """{"topic":"orders","partition":2,"logStartOffset":0,"highWatermark":42,"lastStableOffset":42,"offset":41}"""), Fails(400), Fails(404)])
    {
        Parameters = [new("time", "string", "Milliseconds since 1970 or RFC 3339.", "2026-01-01T00:00:00Z")],
    };

    private static Returns Fails(int status) => new(status, typeof(ProblemAnswer));
}
