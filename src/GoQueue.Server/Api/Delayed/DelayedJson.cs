using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Delayed;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(MoveDelayedBody))]
[JsonSerializable(typeof(DelayStatsAnswer))]
internal sealed partial class DelayedJson : JsonSerializerContext
{
    public static readonly DelayedJson Strict = new(RestJson.StrictOptions());
}
