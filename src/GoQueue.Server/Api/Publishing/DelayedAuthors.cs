using GoQueue.Broker.Delayed;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Publishing;

/// <summary>Attributes delayed messages, and changes to them, to the caller.</summary>
internal static class DelayedAuthors
{
    /// <summary>
    /// Attributes changes to the caller. A change applied from a plan is always recorded, because operators make those one message at a
    /// time.
    /// </summary>
    public static IDelayedRequests By(this IDelayedRequests delayed, Caller caller, V1.IPlannedRequest choice) =>
        delayed.By(new ChangeAuthor(caller.Author, choice.Plan.Length > 0));

    /// <summary>Records the caller as the producer of pending delayed messages.</summary>
    public static IDelayedRequests By(this IDelayedRequests delayed, Caller caller) =>
        delayed.By(new ChangeAuthor(caller.Author, IsAlwaysRecorded: false));
}
