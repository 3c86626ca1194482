using System.Diagnostics;

namespace GoQueue.Threading;

internal static class DotNextSignals
{
    // When a node has no leader or stops, DotNext fails its readiness and election tasks, whether or not a caller waits for them.
    // These exceptions are never thrown, and report no failed work.
    public static bool IsSignal(Exception unobserved) =>
        unobserved.StackTrace is null
        && (
            unobserved is ObjectDisposedException { ObjectName: "RaftCluster" }
            || unobserved.GetType().Name is "QuorumUnreachableException"
            || IsCancelledTransition(unobserved)
        );

    // The node stopped while DotNext was changing its role.
    private static bool IsCancelledTransition(Exception unobserved) =>
        unobserved is UnreachableException && unobserved.GetBaseException() is OperationCanceledException;
}
