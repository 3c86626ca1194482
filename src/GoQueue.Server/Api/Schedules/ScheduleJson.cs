using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Schedules;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(CreateScheduleBody))]
[JsonSerializable(typeof(ScheduleBody))]
internal sealed partial class ScheduleJson : JsonSerializerContext
{
    public static readonly ScheduleJson Strict = new(RestJson.StrictOptions());
}
