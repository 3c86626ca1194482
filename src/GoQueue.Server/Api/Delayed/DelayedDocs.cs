using System.ComponentModel;
using GoQueue.Server.Api.Reading;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;

namespace GoQueue.Server.Api.Delayed;

/// <summary>OpenAPI descriptions of the delayed message endpoints.</summary>
internal static class DelayedDocs
{
    private const string Delayed = "Delayed messages";

    private const string WaitingExample = """
        {"partition":2,"offset":41,"timestamp":1767225600000,"key":"customer-17","value":"remind","headers":{},"priority":"normal","deliverAt":1767312000000,"producer":"ann"}
        """;

    public static readonly EndpointDoc List = new(
        "List delayed messages",
        "Returns the pending messages in order of delivery time.",
        Delayed,
        [new(200, typeof(DelayedListAnswer), $$"""{"messages":[{{WaitingExample}}],"count":1}"""), Fails(400), Fails(404), Fails(503)]
    )
    {
        Parameters =
        [
            new("limit", "integer", $"Maximum messages, 0 to {DelayedEndpoints.MaxLimit}. Default {DelayedEndpoints.DefaultLimit}.", "100"),
        ],
    };

    public static readonly EndpointDoc Get = new(
        "Get a delayed message",
        "Identify the message by the partition and offset from its publish response.",
        Delayed,
        [new(200, typeof(DelayedMessageAnswer), WaitingExample), Fails(400), Fails(404), Fails(409), Fails(503)]
    );

    public static readonly EndpointDoc Cancel = new(
        "Cancel a delayed message",
        "After a successful response, the message is never delivered. Fails with ALREADY_DELIVERED (409) if it was already delivered.",
        Delayed,
        [new(204, null), Fails(400), Fails(404), Fails(409), Fails(503)]
    );

    public static readonly EndpointDoc Move = new(
        "Reschedule a delayed message",
        "The new time can be earlier or later. The message keeps its partition and offset until it is delivered.",
        Delayed,
        [new(204, null), Fails(400), Fails(404), Fails(409), Fails(503)]
    )
    {
        Body = new Takes(typeof(MoveDelayedBody), """{"deliverAt":"2026-01-31T12:00:00Z"}"""),
    };

    public static readonly EndpointDoc GetByKey = Get with
    {
        Summary = "Get a delayed message by its schedule key",
        Description = "Returns the pending message that was published with this scheduleKey.",
    };

    public static readonly EndpointDoc CancelByKey = Cancel with
    {
        Summary = "Cancel a delayed message by its schedule key",
        Description =
            "Fails with ALREADY_DELIVERED (409) if no message is pending with this key: the message was delivered or cancelled, or never "
            + "existed.",
    };

    public static readonly EndpointDoc MoveByKey = Move with { Summary = "Reschedule a delayed message by its schedule key" };

    public static readonly EndpointDoc Stats = new(
        "Get delayed message statistics",
        "Returns the pending and delivered message counts and the delivery lateness, by topic.",
        Delayed,
        [
            new(
                200,
                typeof(DelayStatsAnswer),
                """{"topics":[{"topic":"orders","pending":12,"delivered":3400,"lateness":{"p50Ms":3,"p99Ms":11,"maxMs":48}}]}"""
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    )
    {
        Parameters = [new("topic", "string", "Only this topic.", "orders")],
    };
}

/// <summary>Delayed messages of a topic.</summary>
internal sealed record DelayedListAnswer
{
    public required IReadOnlyList<DelayedMessageAnswer> Messages { get; init; }

    [Description("Number of pending messages in the whole topic.")]
    public required long Count { get; init; }

    [Description(UnavailablePartition.ListDescription)]
    public IReadOnlyList<UnavailablePartition>? Unavailable { get; init; }
}

/// <summary>A pending delayed message. The offset and timestamp are from the publish; delivery assigns new ones.</summary>
internal sealed record DelayedMessageAnswer : MessageAnswer
{
    [Description("Milliseconds since 1970.")]
    public required long DeliverAt { get; init; }

    [Description(
        "The user who published the message or created its schedule, or the client address if authentication is disabled. Null if "
            + "unknown."
    )]
    public string? Producer { get; init; }
}
