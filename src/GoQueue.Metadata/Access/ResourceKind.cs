namespace GoQueue.Metadata.Access;

/// <summary>The resource type of an ACL. The numbers are part of the stored format.</summary>
public enum ResourceKind : byte
{
    /// <summary>A wildcard that matches all resource types. Used only in ACLs.</summary>
    Any = 0,

    /// <summary>Nodes, partition placement and cluster settings. This resource has no name.</summary>
    Cluster = 1,

    /// <summary>A topic, including its messages, delayed messages, schedules and dead letters.</summary>
    Topic = 2,

    Group = 3,

    /// <summary>A transactional id.</summary>
    Transaction = 4,

    /// <summary>A subject of the schema registry.</summary>
    Schema = 5,
}
