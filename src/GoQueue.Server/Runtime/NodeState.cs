namespace GoQueue.Server.Runtime;

/// <summary>The node's lifecycle phase: starting, ready, draining. It only advances, and any request may read it.</summary>
internal sealed class NodeState : IDisposable
{
    public const string Recovering = "the node is starting and recovering its logs";
    public const string Forming = "the node is waiting for the other nodes of its cluster";
    public const string WaitingForQuorum = "the node is waiting for the metadata quorum, which needs a majority of its voters";

    private readonly CancellationTokenSource draining = new();
    private readonly CancellationTokenSource late = new();
    private readonly CancellationTokenSource restarting = new();
    private volatile NodePhase phase = NodePhase.Starting;
    private volatile bool isHandingOver;

    public NodePhase Phase => phase;

    public bool IsReady => phase == NodePhase.Ready;

    /// <summary>What a starting node is doing, as a sentence for clients and operators.</summary>
    public string StartupStep
    {
        get => string.Join("; ", [Volatile.Read(ref field), .. RestartWait()]);
        set => Volatile.Write(ref field, value);
    } = Recovering;

    /// <summary>Returns the absent node that the restarted cluster waits for, and the remaining time.</summary>
    public Func<IReadOnlyList<string>> RestartWait
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = static () => [];

    /// <summary>Cancelled when draining begins. Long polls must then respond immediately.</summary>
    public CancellationToken Draining => draining.Token;

    /// <summary>Cancelled when the process must stop this node and start it again.</summary>
    public CancellationToken Restarting => restarting.Token;

    /// <summary>Whether shutdown has begun while the node still serves. Load balancers should stop sending new requests.</summary>
    public bool IsHandingOver => isHandingOver;

    /// <summary>Returns true while a stalled disk or a missing link to the controller has cost the node its partitions. It turns clients away.</summary>
    public Func<bool> IsWithdrawn
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = static () => false;

    /// <summary>Cancelled when shutdown is close to its timeout. Work that the next startup can redo is then skipped.</summary>
    public CancellationToken ShutdownDeadline => late.Token;

    /// <summary>Completes when the partition logs are flushed and closed. Null until the shutdown reaches that step.</summary>
    public Task? ClosingLogs
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <param name="lateAfter">When <see cref="ShutdownDeadline"/> is cancelled.</param>
    public void BeganHandingOver(TimeSpan lateAfter)
    {
        isHandingOver = true;
        late.CancelAfter(lateAfter);
    }

    public void RequestRestart() => restarting.Cancel();

    public void BecameReady() => phase = NodePhase.Ready;

    public void BeganDraining()
    {
        phase = NodePhase.Draining;
        draining.Cancel();
    }

    public void Dispose()
    {
        draining.Dispose();
        late.Dispose();
        restarting.Dispose();
    }
}

internal enum NodePhase
{
    Starting,
    Ready,
    Draining,
}
