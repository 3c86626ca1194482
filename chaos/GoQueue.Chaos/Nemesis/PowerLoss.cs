namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Simulates a simultaneous power loss on some nodes: the processes die and only fsynced data survives. Verified with two marker files: the
/// fsynced one must survive and the other must not.
/// </summary>
internal sealed class PowerLoss(TestBed bed, Random random, int count) : NodeFault(bed, random, count)
{
    private const string Flushed = "power-flushed";
    private const string Unflushed = "power-unflushed";
    private readonly byte[] mark = new byte[64];
    private readonly string number = random.Next().ToString(System.Globalization.CultureInfo.InvariantCulture);

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        Random.NextBytes(mark);
        foreach (TestNodeResources victim in Victims)
        {
            // Always new files: what replaces the content of an old one is flushed by ext4 when it is closed.
            Write(victim, Flushed, isFlushed: true);
            Write(victim, Unflushed, isFlushed: false);
        }

        foreach (TestNodeResources victim in Victims)
        {
            // Pause the node first, so that it cannot react to the failing disk. Then shut down the disk and kill the node.
            if (victim.Node.IsRunning)
            {
                victim.Node.Pause();
            }

            victim.Disk!.ShutDown();
            victim.Node.KillNow();
        }

        foreach (TestNodeResources victim in Victims)
        {
            await victim.Node.WaitForExitAsync();
            await victim.Disk!.RemountAsync();
        }
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        foreach (TestNodeResources victim in Victims)
        {
            string id = victim.Node.Id;
            if (!Holds(victim, Flushed))
            {
                return Task.FromResult<string?>($"fsynced data on the disk of {id} was also lost");
            }

            if (Holds(victim, Unflushed))
            {
                return Task.FromResult<string?>($"data that was not fsynced survived on the disk of {id}");
            }
        }

        return Task.FromResult<string?>(null);
    }

    protected override Task HealAsync(CancellationToken cancellationToken)
    {
        foreach (TestNodeResources victim in Victims)
        {
            Launch(victim.Node);
        }

        return Task.CompletedTask;
    }

    private void Write(TestNodeResources victim, string name, bool isFlushed)
    {
        using FileStream file = new(PathOf(victim, name), FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
        file.Write(mark);
        if (isFlushed)
        {
            file.Flush(flushToDisk: true);
        }
    }

    private string PathOf(TestNodeResources victim, string name) => Path.Combine(victim.Disk!.Folder, $"{name}-{number}");

    private bool Holds(TestNodeResources victim, string name)
    {
        string path = PathOf(victim, name);
        return File.Exists(path) && File.ReadAllBytes(path).AsSpan().SequenceEqual(mark);
    }
}
