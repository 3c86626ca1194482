using System.ComponentModel;
using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Delayed;

/// <summary>Body of PATCH /v1/topics/{topic}/delayed/{partition}/{offset}.</summary>
internal sealed record MoveDelayedBody
{
    [Description("Milliseconds since 1970 or RFC 3339. A time in the past delivers the message immediately.")]
    [JsonRequired]
    [JsonConverter(typeof(TextOrNumber))]
    public required string DeliverAt { get; init; }
}
