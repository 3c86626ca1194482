using GoQueue.Broker.Journaling;
using GoQueue.Simulation.World;
using GoQueue.Storage.Journal;

namespace GoQueue.Simulation.Hosts;

/// <summary>Chooses the settings of the shared journal from the seed.</summary>
internal static class SimulatedJournal
{
    private static readonly JournalMode[] Modes = [JournalMode.On, JournalMode.On, JournalMode.Auto, JournalMode.Off];

    /// <summary>Tiny sizes make a short run reuse files, fill the journal and mix both write paths.</summary>
    public static JournalOptions DrawSizes(ulong seed, string bug)
    {
        SeededStream random = new(seed, "journal");
        return new JournalOptions
        {
            MaxBytes = (64 << 10) << random.Below(4),
            BufferBytes = (4 << 10) << random.Below(8),
            DirectBytes = 256 << random.Below(8),
            Bugs = Enum.TryParse(bug, ignoreCase: true, out JournalBugs known) ? known : JournalBugs.None,
        };
    }

    /// <summary>The mode changes between the starts of a node, so each mode opens the files of the others.</summary>
    public static JournalMode DrawMode(NodeLaunch launch) =>
        new SeededStream(launch.Process.Loop.Seed, $"journal-{launch.Host.Index}-life-{launch.Host.Boots}").Pick(Modes);
}
