namespace GoQueue.Simulation.Clients.Groups;

/// <summary>Which consumer groups work on the topics of a run.</summary>
internal enum GroupLoad
{
    None,

    /// <summary>Workers lease messages of every partition.</summary>
    Shared,

    /// <summary>Each partition is read by one member.</summary>
    Exclusive,
}
