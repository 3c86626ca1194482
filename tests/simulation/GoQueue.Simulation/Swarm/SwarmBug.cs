namespace GoQueue.Simulation.Swarm;

/// <summary>Planted bugs. The broker gets other values than the ledger expects, which has the effect of a bug in the broker.</summary>
internal enum SwarmBug
{
    None,
    ShortTtl,
    ShortQueueRetention,
    NoBackoff,
    ExtraAttempt,
    KeptExpiry,
    HiddenSnsFailure,
    UnorderedFanOut,
}
