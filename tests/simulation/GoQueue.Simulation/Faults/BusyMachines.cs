using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Faults;

/// <summary>
/// Reports busy CPUs three times out of four, so that lingering and immediate writes of transactions alternate. A broker reads the
/// CPU load only when every other condition for lingering holds.
/// </summary>
internal sealed class BusyMachines(ulong seed)
{
    private readonly SeededStream random = new(seed, "cpu-load");

    /// <summary>How often a broker let a batch or a metadata command linger.</summary>
    public int Lingered { get; private set; }

    public bool IsBusy()
    {
        bool isBusy = random.Below(4) > 0;
        Lingered += isBusy ? 1 : 0;
        return isBusy;
    }
}
