using GoQueue.Simulation.Clients;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Faults;

/// <summary>Owns the object store of a run, and alternates between healthy periods and one fault at a time until the clients stop.</summary>
internal sealed class StoreFaults(ClientWorld world, int number) : SimulatedClient(world, number, "store")
{
    public FaultyObjectStore Store => field ??= new(Process.Time, Random.Below(int.MaxValue));

    protected override async Task WorkAsync()
    {
        while (!World.IsStopping)
        {
            await PauseAsync(800);
            int fault = Random.Below(5);
            Store.IsDown = fault == 0;
            Store.MaxDelay = TimeSpan.FromMilliseconds(fault == 1 ? 600 : 10);
            Store.FailureRate = fault == 2 ? 0.5 : 0;
            Store.LateWriteRate = fault == 3 ? 0.7 : 0;
            Store.CorruptionRate = fault == 4 ? 0.5 : 0;
            await PauseAsync(600);
            Store.Heal();
        }
    }
}
