using GoQueue.Broker.Delayed;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Publishing;

/// <summary>Attributes delayed messages, and changes to them, to the caller.</summary>
internal static class DelayedAuthors
{
    /// <summary>What is done as a plan has shown it is done by people, one message at a time: it is always recorded who did.</summary>
    public static IDelayedRequests By(this IDelayedRequests delayed, Caller caller, V1.IPlannedRequest choice) =>
        delayed.By(new ChangeAuthor(caller.Author, choice.Plan.Length > 0));

    /// <summary>For publishing: the messages name the caller as their producer while they wait.</summary>
    public static IDelayedRequests By(this IDelayedRequests delayed, Caller caller) => delayed.By(new ChangeAuthor(caller.Author, IsAlwaysRecorded: false));
}
