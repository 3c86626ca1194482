namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>
/// The only reasons for which a group may miss a confirmed message. Add one only if users of Kafka, Pulsar or SQS would expect it.
/// docs/internals/testing/swarm.md lists the evidence that each one needs.
/// </summary>
internal enum Excuse
{
    Filtered,
    Cancelled,
    Replaced,
    Purged,
    ForwardReset,
    Expired,
    NewerValue,
    Retention,
    ForcedPromotion,
}
