using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Node;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(RatesAnswer))]
[JsonSerializable(typeof(HealthAnswer))]
[JsonSerializable(typeof(IndexAnswer))]
internal sealed partial class NodeJson : JsonSerializerContext
{
    public static readonly NodeJson Strict = new(RestJson.StrictOptions());
}
