using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Groups;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(LeasesAnswer))]
[JsonSerializable(typeof(PollBody))]
[JsonSerializable(typeof(AckBody))]
[JsonSerializable(typeof(NackBody))]
[JsonSerializable(typeof(SnoozeBody))]
[JsonSerializable(typeof(RejectBody))]
[JsonSerializable(typeof(VisibilityBody))]
[JsonSerializable(typeof(JoinBody))]
[JsonSerializable(typeof(HeartbeatBody))]
[JsonSerializable(typeof(LeaveBody))]
[JsonSerializable(typeof(CommitBody))]
[JsonSerializable(typeof(ResetOffsetsBody))]
[JsonSerializable(typeof(PauseBody))]
[JsonSerializable(typeof(ReliabilityAnswer))]
internal sealed partial class GroupJson : JsonSerializerContext
{
    public static readonly GroupJson Strict = new(RestJson.StrictOptions());
}
