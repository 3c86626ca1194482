using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>The serializer options of the REST interface. Each feature lists its shapes in a <see cref="JsonSerializerContext"/>.</summary>
internal static class RestJson
{
    /// <summary>Options that reject unknown and duplicate properties. Each context needs its own instance.</summary>
    public static JsonSerializerOptions StrictOptions() =>
        new()
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            AllowDuplicateProperties = false,
            MaxDepth = Json.StrictJson.MaxDepth,
            NumberHandling = JsonNumberHandling.Strict,
            RespectNullableAnnotations = true,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };
}
