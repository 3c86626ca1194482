using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Topics;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(CreateTopicBody))]
[JsonSerializable(typeof(AlterTopicBody))]
[JsonSerializable(typeof(AddPartitionsBody))]
[JsonSerializable(typeof(TopicAnswer))]
[JsonSerializable(typeof(TopicListAnswer))]
[JsonSerializable(typeof(TopicStatsAnswer))]
internal sealed partial class TopicJson : JsonSerializerContext
{
    public static readonly TopicJson Strict = new(RestJson.StrictOptions());
}
