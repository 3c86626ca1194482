using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Access;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(SessionAnswer))]
internal sealed partial class AccessJson : JsonSerializerContext
{
    public static readonly AccessJson Strict = new(RestJson.StrictOptions());
}
