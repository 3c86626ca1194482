using GoQueue.Broker.Delayed;
using GoQueue.Metadata.Access;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Schedules;

/// <summary>The publish permission allows managing the schedules of a topic, but not reading the messages of other users.</summary>
internal static class ScheduleAccess
{
    /// <summary>Omits the message unless the caller wrote it or may consume the topic.</summary>
    public static ScheduleDescription Redact(Authorizer access, Caller caller, string topic, ScheduleDescription schedule)
    {
        bool mayRead =
            schedule.Producer == caller.Author || access.Decide(caller, AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed;
        return mayRead ? schedule : schedule with { Batch = ReadOnlyMemory<byte>.Empty };
    }
}
