namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>What a swarm run can combine. A feature is a setting and the actions that use it.</summary>
internal enum Feature
{
    Exclusive,
    Shared,
    KeyOrder,
    Commit,
    Nack,
    Snooze,
    Transaction,
    Delay,
    Priority,
    Ttl,
    Filter,
    Limits,
    Durable,
    DeadLetter,
    Redrive,
    JobAction,
    Purge,
    Reset,
    Split,
    Retention,
    WorkQueue,
    Compaction,
    Tiering,
    Unique,
    Sqs,
    Kafka,
    Restore,
    Promotion,

    /// <summary>A second, undeclared group that is often stopped. This value and the later ones form no pairs.</summary>
    Bystander,

    /// <summary>Machines, disks, the network and the object store fail.</summary>
    Faults,

    /// <summary>The cluster starts at the previous format level.</summary>
    Upgrade,

    /// <summary>A work queue frees its settled messages behind pending ones, and some retries wait long.</summary>
    Release,

    /// <summary>Half of the unique jobs replace the waiting run of their id.</summary>
    Replace,
}
