namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Counts the partitions of a running job. Thread-safe.</summary>
internal sealed class BackupProgress
{
    private int done;

    public int Total { get; private set; }

    public int Done => Volatile.Read(ref done);

    /// <summary>While a promotion copies a backup from its primary: the location, the backup and the copied bytes.</summary>
    public BackupReport? Copying { get; set; }

    public void Start(int total, int alreadyDone) => (Total, done) = (total, alreadyDone);

    public void Advance() => Interlocked.Increment(ref done);
}
