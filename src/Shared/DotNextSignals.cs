namespace GoQueue.Threading;

internal static class DotNextSignals
{
    // When a node has no leader or stops, DotNext fails its readiness and election tasks, whether or not a caller waits for them.
    // These exceptions are never thrown, and report no failed work.
    public static bool IsSignal(Exception unobserved) =>
        unobserved.StackTrace is null
        && (
            unobserved is ObjectDisposedException { ObjectName: "RaftCluster" } || unobserved.GetType().Name is "QuorumUnreachableException"
        );
}
