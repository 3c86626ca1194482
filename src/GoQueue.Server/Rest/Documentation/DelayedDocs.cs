using System.ComponentModel;
using GoQueue.Server.Rest.Delayed;

namespace GoQueue.Server.Rest.Documentation;

/// <summary>The description of the endpoints for delayed messages.</summary>
internal static class DelayedDocs
{
    private const string Delayed = "Delayed messages";

    private const string WaitingExample = """
        {"partition":2,"offset":41,"timestamp":1767225600000,"key":"customer-17","value":"remind","headers":{},"priority":"normal","deliverAt":1767312000000,"producer":"ann"}
        """;

    public static readonly EndpointDoc List = new(
        "List delayed messages",
        "Those that wait, by the time at which they are due.",
        Delayed,
        [new(200, typeof(DelayedListAnswer), $$"""{"messages":[{{WaitingExample}}],"count":1}"""), Fails(400), Fails(404), Fails(503)])
    {
        Parameters = [new("limit", "integer", $"Messages at most, 0 to {DelayedEndpoints.MaxLimit}. Default {DelayedEndpoints.DefaultLimit}.", "100")],
    };

    public static readonly EndpointDoc Get = new(
        "Get a delayed message",
        "By the partition and offset that the answer to its publishing named.",
        Delayed,
        [new(200, typeof(DelayedMessageAnswer), WaitingExample), Fails(400), Fails(404), Fails(409), Fails(503)]);

    public static readonly EndpointDoc Cancel = new(
        "Cancel a delayed message",
        "It is never delivered once this is answered. ALREADY_DELIVERED (409) when it was.",
        Delayed,
        [new(204, null), Fails(400), Fails(404), Fails(409), Fails(503)]);

    public static readonly EndpointDoc Move = new(
        "Deliver a delayed message at another time",
        "Earlier or later. It keeps its partition and offset until it is delivered.",
        Delayed,
        [new(204, null), Fails(400), Fails(404), Fails(409), Fails(503)])
    {
        Body = new Takes(typeof(MoveDelayedBody), """{"deliverAt":"2026-01-31T12:00:00Z"}"""),
    };

    public static readonly EndpointDoc GetByKey = Get with { Summary = "Get a delayed message by its schedule key", Description = "The one that waits under the scheduleKey of its publishing." };

    public static readonly EndpointDoc CancelByKey = Cancel with { Summary = "Cancel a delayed message by its schedule key", Description = "ALREADY_DELIVERED (409) when none waits under it: it was delivered or cancelled, or there never was one." };

    public static readonly EndpointDoc MoveByKey = Move with { Summary = "Deliver a delayed message at another time, by its schedule key" };

    public static readonly EndpointDoc Stats = new(
        "Delayed messages in figures",
        "How many wait and were delivered, and how late, by topic.",
        Delayed,
        [new(200, typeof(DelayStatsAnswer), """{"topics":[{"topic":"orders","pending":12,"delivered":3400,"lateness":{"p50Ms":3,"p99Ms":11,"maxMs":48}}]}"""), Fails(400), Fails(404), Fails(503)])
    {
        Parameters = [new("topic", "string", "Only this topic.", "orders")],
    };

    private static Returns Fails(int status) => new(status, typeof(ProblemAnswer));
}

/// <summary>Delayed messages of a topic.</summary>
internal sealed record DelayedListAnswer
{
    public required IReadOnlyList<DelayedMessageAnswer> Messages { get; init; }

    [Description("How many wait in the whole topic.")]
    public required long Count { get; init; }
}

/// <summary>A message that waits. Offset and timestamp are those of its publishing; it gets others when it is delivered.</summary>
internal sealed record DelayedMessageAnswer : MessageAnswer
{
    [Description("Milliseconds since 1970.")]
    public required long DeliverAt { get; init; }

    [Description("Who published it, or made its schedule: a user, or an address while nobody is asked who they are. Null when that is not known.")]
    public string? Producer { get; init; }
}
