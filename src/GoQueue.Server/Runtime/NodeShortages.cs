using GoQueue.Core;

namespace GoQueue.Server.Runtime;

/// <summary>What this node ran out of a moment ago. It refuses what it has no room for, and that passes: a shortage is told until it has not come again for a while.</summary>
internal sealed class NodeShortages
{
    private static readonly TimeSpan ToldFor = TimeSpan.FromSeconds(30);

    private readonly long[] last = new long[Enum.GetValues<Shortage>().Length];
    private readonly TimeProvider time;
    private readonly MemoryBudget memory;

    public NodeShortages(MemoryBudget memory, TimeProvider time)
    {
        this.time = time;
        this.memory = memory;
        memory.OnShortage = () => Note(Shortage.Memory);
    }

    /// <summary>Any thread.</summary>
    public void Note(Shortage what) => Volatile.Write(ref last[(int)what], Math.Max(1, time.GetTimestamp()));

    public bool Has(Shortage what) => Volatile.Read(ref last[(int)what]) is var when && when != 0 && time.GetElapsedTime(when) < ToldFor;

    /// <summary>In sentences that say what it means and what to do; empty when there is none.</summary>
    public IReadOnlyList<string> Problems() => [.. Enum.GetValues<Shortage>().Where(Has).Select(Describe)];

    private string Describe(Shortage what) => what switch
    {
        Shortage.Memory =>
            $"this node rejected requests because its buffer budget of {memory.MaxBytes >> 20} MiB was exhausted: give it more memory, "
            + "or reduce the data that clients send and read concurrently",
        Shortage.Heap =>
            "this node ran out of memory while processing requests: give it more memory, or lower http.body-memory and "
            + "http.max-connections",
        Shortage.Handles =>
            "this node ran out of file handles for its partitions, even after closing unused files: raise its limit of open files "
            + "(ulimit -n, LimitNOFILE)",
        Shortage.Connections =>
            "this node rejected connections because it reached http.max-connections or its limit of open files: raise the limits, or "
            + "have clients share connections",
        _ => throw new InvariantViolationException($"shortage {what} has no description"),
    };
}

internal enum Shortage
{
    /// <summary>The budget for buffers was used up: a request was refused before it began.</summary>
    Memory,

    /// <summary>The runtime had none left.</summary>
    Heap,

    /// <summary>The system let the process open no more files.</summary>
    Handles,

    /// <summary>All places for connections were taken.</summary>
    Connections,
}
