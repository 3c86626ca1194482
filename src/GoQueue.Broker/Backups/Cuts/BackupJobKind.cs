namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The values are part of the peer protocol.</summary>
public enum BackupJobKind
{
    /// <summary>Starts no job. The report's warning is the reason why the last continuous backup failed.</summary>
    Status = 0,
    Create = 1,
    Restore = 2,

    /// <summary>Runs the checks of a restore and changes nothing.</summary>
    DryRun = 3,

    /// <summary>Reads every object of the selected backups. Needs format level 3.</summary>
    Verify = 4,

    /// <summary>Deletes backups, or erases a topic from them. Needs format level 3.</summary>
    Delete = 5,

    /// <summary>Exempts an existing backup from retention. This kind and the following ones need format level 4.</summary>
    Pin = 6,

    /// <summary>Stops all writes, and takes a final backup.</summary>
    Freeze = 7,
    Unfreeze = 8,

    /// <summary>Makes the cluster a standby. The job ends once the standby has begun to follow.</summary>
    Follow = 9,
    Promote = 10,
}
