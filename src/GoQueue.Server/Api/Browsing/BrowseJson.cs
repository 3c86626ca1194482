using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Browsing;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(DecodedAnswer))]
[JsonSerializable(typeof(MessageStateAnswer))]
internal sealed partial class BrowseJson : JsonSerializerContext
{
    public static readonly BrowseJson Strict = new(RestJson.StrictOptions());
}
