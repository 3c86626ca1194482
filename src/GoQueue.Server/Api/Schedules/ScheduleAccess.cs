using GoQueue.Broker.Delayed;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Schedules;

/// <summary>The publish permission allows managing the schedules of a topic, but not reading the messages of other users.</summary>
internal static class ScheduleAccess
{
    /// <summary>Qualifies the name of a cluster admin in another tenant, where a different user can have the same name.</summary>
    public static string? AuthorOf(Caller caller, string topic) =>
        caller.User.Length > 0 && TenantName.Of(topic) is { } owner && owner != caller.Tenant
            ? $"{caller.Tenant}{TenantName.Separator}{caller.User}"
            : caller.Author;

    /// <summary>Omits the message unless the caller wrote it or may consume the topic.</summary>
    public static ScheduleDescription Redact(Authorizer access, Caller caller, string topic, ScheduleDescription schedule)
    {
        bool mayRead =
            schedule.Producer == caller.Author || access.Decide(caller, AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed;
        return mayRead ? schedule : schedule with { Batch = ReadOnlyMemory<byte>.Empty };
    }
}
