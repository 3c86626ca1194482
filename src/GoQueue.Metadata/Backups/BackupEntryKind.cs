namespace GoQueue.Metadata.Backups;

/// <summary>The kinds of metadata in a backup, in import order. The numbers are those of backups.proto.</summary>
public enum BackupEntryKind
{
    None = 0,

    /// <summary>Id counters, cluster-wide settings and the defaults of the schema registry.</summary>
    Cluster = 1,
    Tenant = 2,
    Schema = 3,
    Quota = 4,
    Acl = 5,
    Credential = 6,
    Group = 7,

    /// <summary>The offsets that Kafka clients have committed.</summary>
    Offsets = 8,
    Topic = 9,
}
