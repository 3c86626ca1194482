namespace GoQueue.Metadata.Backups;

/// <summary>Only an active cluster accepts changes from clients. The values are stored.</summary>
/// <remarks>
/// <code>
/// Active    -> Restoring -> Active      restore
/// Active    -> Standby                  restore --follow
/// Standby   -> Promoting -> Active      promote; back to Standby if the backup is damaged
/// Active    -> Frozen    -> Active      freeze, and freeze --undo
/// Active or Frozen -> Superseded        the cluster sees the promotion of its standby
/// Active    -> Passive                  a new cluster's store names another region as the primary
/// Passive   -> Standby, Restoring or Active    restore --follow, restore, or create --take-over
/// </code>
/// </remarks>
public enum ClusterMode
{
    Active = 0,
    Restoring = 1,
    Standby = 2,
    Promoting = 3,
    Frozen = 4,
    Superseded = 5,

    /// <summary>Needs format level 5.</summary>
    Passive = 6,
}
