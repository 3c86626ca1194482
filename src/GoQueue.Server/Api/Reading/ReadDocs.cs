using GoQueue.Server.Api.Reading.Rest;
using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading;

/// <summary>The OpenAPI descriptions of the routes that read a partition.</summary>
internal static class ReadDocs
{
    private const string Reading = "Reading";

    public static readonly EndpointDoc Messages = new(
        "Read messages",
        "Returns consecutive messages of a partition in log order, starting at an offset or a time. Supports long polling for the "
            + "first message.",
        Reading,
        [
            new(
                200,
                typeof(MessagesAnswer),
                """{"messages":[{"partition":2,"offset":41,"timestamp":1767225600000,"key":"customer-17","value":"first","headers":{},"priority":"normal"}],"nextOffset":42,"lastEpoch":3,"highWatermark":42,"logStartOffset":0,"topicId":"5f0c6e0a6a1b4d0f9f0c2f6b7f0e4c11"}"""
            ),
            Fails(400),
            Fails(404),
            Fails(409),
            Fails(416),
            Fails(503),
        ]
    )
    {
        Parameters =
        [
            new("offset", "string", "First offset to read: a number, earliest (the default) or latest.", "0"),
            new(
                "fromTime",
                "string",
                "Alternative to offset: start at the first message with a timestamp at or after this time, in milliseconds since 1970 or RFC 3339.",
                "2026-01-01T00:00:00Z"
            ),
            new(
                "lastEpoch",
                "integer",
                "With offset: the lastEpoch from the response that returned the offset as nextOffset. Fails with LOG_TRUNCATED (409), divergingOffset and divergingEpoch if an unclean election removed messages that were read.",
                "3"
            ),
            new(
                "topicId",
                "string",
                "With offset: the topicId from the same response. Fails with LOG_TRUNCATED (409) and divergingOffset 0 if the topic was deleted and re-created.",
                "5f0c6e0a6a1b4d0f9f0c2f6b7f0e4c11"
            ),
            new("limit", "integer", $"Maximum messages, 1 to {MessagesQuery.MaxLimit}. Default {MessagesQuery.DefaultLimit}.", "100"),
            new(
                "maxBytes",
                "integer",
                $"Maximum bytes of keys and values after the first message, up to {MessagesQuery.MostBytes}. Default {MessagesQuery.DefaultBytes}.",
                "1048576"
            ),
            new(
                "isolation",
                "string",
                "committed (the default) skips aborted transactions and stops at the earliest open transaction; uncommitted returns all stored messages.",
                "committed"
            ),
            new(
                "valueLimit",
                "integer",
                "Maximum bytes of each value. The response then includes valueSize (the full length) and truncated. Text is truncated at a character boundary.",
                "1024"
            ),
            new("waitMs", "integer", $"How long to wait for the first message, up to {MessagesQuery.MaxWaitMillis}. Default 0.", "0"),
        ],
    };

    public static readonly EndpointDoc Offsets = new(
        "Get the offsets of a partition",
        "Returns the start and end offsets and, if time is specified, the first offset at or after that time.",
        Reading,
        [
            new(
                200,
                typeof(OffsetsAnswer),
                """{"topic":"orders","partition":2,"logStartOffset":0,"highWatermark":42,"lastStableOffset":42,"offset":41}"""
            ),
            Fails(400),
            Fails(404),
        ]
    )
    {
        Parameters = [new("time", "string", "Milliseconds since 1970 or RFC 3339.", "2026-01-01T00:00:00Z")],
    };

    public static readonly EndpointDoc DeleteMessages = new(
        "Delete messages",
        "Permanently deletes all messages before an offset of a partition, for all consumers. Pending delayed messages and "
            + "committed offsets are kept. Returns the new log start offset. Not supported with cleanupPolicy compact.",
        "Topics",
        [
            new(200, typeof(V1.DeleteMessagesResponse), """{"logStartOffset":41}"""),
            Fails(400),
            Fails(404),
            Fails(412),
            Fails(416),
            Fails(503),
        ]
    )
    {
        Parameters = [new("before", "string", "The first offset to keep; latest deletes all existing messages.", "41")],
    };
}
