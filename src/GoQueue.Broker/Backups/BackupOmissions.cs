namespace GoQueue.Broker.Backups;

/// <summary>
/// The state that no snapshot contains. <c>goqueue snapshot create</c> prints these texts, and docs/reference/snapshots.md explains each.
/// </summary>
public static class BackupOmissions
{
    public const string Nodes = "nodes, replica placement and per-node settings";
    public const string Identity = "cluster, topic and group ids and metadata versions";
    public const string Members = "group members and leases";
    public const string Producers = "producer sessions, transactional ids and open transactions";
    public const string Jobs = "redrive jobs";
    public const string DeletedTopics = "deleted topics";
    public const string DeadLetterSources = "former sources of named dead-letter topics";
    public const string Ages = "elapsed retention and idle times";
    public const string History = "cluster events, message traces and audit logs";

    public static IReadOnlyList<string> All { get; } =
    [Nodes, Identity, Members, Producers, Jobs, DeletedTopics, DeadLetterSources, Ages, History];
}
