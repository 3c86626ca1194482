using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Groups;

/// <summary>The backlog per priority, for REST and gRPC.</summary>
internal static class PriorityStatistics
{
    /// <summary>Authorizes the filters first, so that the error does not reveal whether a hidden topic or group exists.</summary>
    public static async ValueTask<Result<IReadOnlyList<LaneStatistics>>> ReadAsync(
        BrokerPorts broker, AccessGate access, HttpContext http, string? topic, string? group)
    {
        Error? denied = (topic is null ? null : access.Refuse(http, AccessActions.Describe, ResourceKind.Topic, topic))
            ?? (group is null ? null : access.Refuse(http, AccessActions.Describe, ResourceKind.Group, group));
        return denied is { } error ? error : await broker.Groups.DescribeLanesAsync(topic, group, http.RequestAborted);
    }
}
