using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(LetterListAnswer))]
[JsonSerializable(typeof(LetterReasonsAnswer))]
internal sealed partial class DeadLetterJson : JsonSerializerContext
{
    public static readonly DeadLetterJson Strict = new(RestJson.StrictOptions());
}
