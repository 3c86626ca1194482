namespace GoQueue.Server.Runtime;

/// <summary>Where the node is in its life: starting, ready, draining. Only forward. Read by any request.</summary>
internal sealed class NodeState : IDisposable
{
    private readonly CancellationTokenSource draining = new();
    private readonly CancellationTokenSource late = new();
    private volatile NodePhase phase = NodePhase.Starting;
    private volatile bool isHandingOver;

    public NodePhase Phase => phase;

    public bool IsReady => phase == NodePhase.Ready;

    /// <summary>Cancelled when draining begins: whoever waits for messages answers now.</summary>
    public CancellationToken Draining => draining.Token;

    /// <summary>It was told to stop and still serves: who spreads load should send nothing new.</summary>
    public bool IsHandingOver => isHandingOver;

    /// <summary>Cancelled when a stop has used up nearly all of its time: what can be left to the next start is.</summary>
    public CancellationToken Late => late.Token;

    /// <summary>Completes when the partition logs are flushed and closed. Null until the shutdown reaches that step.</summary>
    public Task? ClosingLogs
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <param name="lateAfter">When <see cref="Late"/> is cancelled.</param>
    public void BeganHandingOver(TimeSpan lateAfter)
    {
        isHandingOver = true;
        late.CancelAfter(lateAfter);
    }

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
    }
}

internal enum NodePhase
{
    Starting,
    Ready,
    Draining,
}
