using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;

namespace GoQueue.Server.Api.Publishing;

/// <summary>The OpenAPI descriptions of the routes that publish messages.</summary>
internal static class PublishDocs
{
    private const string Publishing = "Publishing";

    private const string PublishedExample = """
        {"topic":"orders","partition":2,"offset":41,"timestamp":1767225600000,"durability":{"acks":"all","replicas":1,"flushed":true}}
        """;

    private static readonly Parameter Acks = new(
        "acks",
        "string",
        "When the broker responds: all (the default; after every in-sync replica has the message), leader, or none (immediately, with no durability guarantee).",
        "all"
    );

    private static readonly Parameter Producer = new(
        "producer",
        "integer",
        "The value from POST /v1/producers; requires number. The unchanged request can then be retried until it succeeds, without storing duplicates.",
        "17"
    );

    private static readonly Parameter Number = new(
        "number",
        "integer",
        "Request sequence number, 0 to 32767; requires producer. Increase it for each new request and keep it for a retry. Send one request at a time. After the last number, get a new producer.",
        "0"
    );

    private static readonly Parameter IdempotencyKey = new(
        "Idempotency-Key",
        "string",
        "The messageId of the message. In a batch, each id is the key, a slash and the zero-based index of the message. A retry within the topic's deduplicationWindow stores no duplicates.",
        "8e03978e-40d5-43e8-bc93-6894a57f9324",
        IsHeader: true
    );

    public static readonly EndpointDoc Producers = new(
        "Get an idempotent producer",
        "Returns a producer identity with which the broker deduplicates retried publishes. It expires after one day "
            + "without a publish.",
        Publishing,
        [new(200, typeof(ProducerAnswer), """{"producer":17}"""), Fails(503)]
    );

    public static readonly EndpointDoc Publish = new(
        "Publish a message",
        "A JSON string value is stored as its UTF-8 bytes, any other JSON value as its compact text, null as a tombstone. After a "
            + "timeout, the outcome is unknown.",
        Publishing,
        [
            new(200, typeof(PublishAnswer), PublishedExample),
            Fails(400),
            Fails(404),
            Fails(413),
            Fails(415),
            Fails(429),
            Fails(503),
            Fails(507),
        ]
    )
    {
        Body = new Takes(
            typeof(PublishBody),
            """{"key":"customer-17","value":{"item":"lamp","count":2},"headers":{"trace":"4711"},"priority":"normal"}"""
        ),
        Parameters = [Acks, Producer, Number, IdempotencyKey],
    };

    public static readonly EndpointDoc Batch = new(
        "Publish a batch of messages",
        "If any message is invalid, the whole request is rejected. Otherwise, the response has one result per message, in order. "
            + "Returns 207 if only some messages were stored.",
        Publishing,
        [
            new(
                200,
                typeof(BatchAnswer),
                """{"topic":"orders","results":[{"partition":2,"offset":41,"timestamp":1767225600000}],"failed":0,"durability":{"acks":"all","replicas":1,"flushed":true}}"""
            ),
            new(207, typeof(BatchAnswer)),
            Fails(400),
            Fails(404),
            Fails(413),
            Fails(429),
            Fails(503),
            Fails(507),
        ]
    )
    {
        Body = new Takes(
            typeof(BatchBody),
            """{"messages":[{"key":"customer-17","value":"first"},{"key":"customer-17","value":"second"}]}"""
        ),
        Parameters = [Acks, Producer, Number, IdempotencyKey],
    };
}
