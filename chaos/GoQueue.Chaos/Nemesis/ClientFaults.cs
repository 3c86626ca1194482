using GoQueue.Chaos.Clients;

namespace GoQueue.Chaos.Nemesis;

/// <summary>A fault of one client process, in the middle of a send.</summary>
internal abstract class ClientFault(TestBed bed, Random random) : Fault
{
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(5);
    private ClientHost? client;

    protected ClientHost Client => client!;

    public sealed override async Task BeginAsync(CancellationToken cancellationToken)
    {
        client =
            bed.Clients.Count == 0
                ? throw new NoFaultTargetException("no client runs in a separate process in this run")
                : bed.Clients[random.Next(bed.Clients.Count)];
        Target = $"{client.Name} (process {client.ProcessId})";
        int sends = await client.SomeSendsAsync(SendTimeout, cancellationToken);
        if (sends == 0)
        {
            throw new NoFaultTargetException($"{client.Name} sent nothing for {SendTimeout.TotalSeconds:0} s");
        }

        Target += $", {sends} {(sends == 1 ? "send" : "sends")} open";
        await InjectAsync();
    }

    protected abstract Task InjectAsync();
}

/// <summary>Kills a client with SIGKILL and starts a replacement when the fault ends.</summary>
internal sealed class ClientKill(TestBed bed, Random random) : ClientFault(bed, random)
{
    private int leftOpen;
    private bool wasKilled;

    protected override async Task InjectAsync()
    {
        int before = Client.LeftOpen;
        wasKilled = true;
        await Client.KillAsync();
        leftOpen = Client.LeftOpen - before;
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(
            Processes.IsThere(Client.ProcessId) ? $"process {Client.ProcessId} is still running"
            : leftOpen == 0 ? "the client had no request in flight"
            : null
        );

    public override Task EndAsync(CancellationToken cancellationToken)
    {
        if (wasKilled)
        {
            Client.Start();
        }

        return Task.CompletedTask;
    }
}

/// <summary>SIGSTOP of a client: its connections stay open, its time-outs run out, and what it meant to send is sent much later.</summary>
internal sealed class ClientPause(TestBed bed, Random random) : ClientFault(bed, random)
{
    private bool isPaused;

    protected override Task InjectAsync()
    {
        Client.Pause();
        isPaused = true;
        return Task.CompletedTask;
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Processes.CheckStoppedAsync(Client.ProcessId, cancellationToken);

    public override Task EndAsync(CancellationToken cancellationToken)
    {
        if (isPaused)
        {
            Client.Resume();
        }

        return Task.CompletedTask;
    }
}
