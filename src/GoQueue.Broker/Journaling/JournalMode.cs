namespace GoQueue.Broker.Journaling;

/// <summary>When small writes use the shared journal. In every mode, a start replays the journal that a crash has left.</summary>
public enum JournalMode
{
    /// <summary>Each partition flushes its own segment.</summary>
    Off = 0,

    /// <summary>While several partitions wait for a flush at the same time.</summary>
    Auto = 1,

    /// <summary>Always.</summary>
    On = 2,
}
