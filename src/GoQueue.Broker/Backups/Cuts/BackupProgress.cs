namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Counts the partitions of a running job. Thread-safe.</summary>
internal sealed class BackupProgress
{
    private int done;

    public int Total { get; private set; }

    public int Done => Volatile.Read(ref done);

    public void Start(int total, int alreadyDone) => (Total, done) = (total, alreadyDone);

    public void Advance() => Interlocked.Increment(ref done);
}
