namespace GoQueue.Server.Configuration;

/// <summary>The options for the disk of the data directory.</summary>
internal static class DiskOptionCatalog
{
    public static readonly Option<long> Reserve = OptionKinds
        .Bytes(
            "storage.disk-reserve",
            "256MiB",
            "1MiB",
            "1024GiB",
            "Free disk space that publishes may not use, so that acknowledgements, retention and deletions still work on a full disk. "
                + "The node reserves at most 5% of the disk."
        )
        .WhileRunning(static (options, value) => options.Broker.DiskReserveBytes = value);

    public static readonly Option<TimeSpan> StallTimeout = OptionKinds.Duration(
        "storage.stall-timeout",
        "3s",
        "0s",
        "10m",
        "A node gives up its partitions when one disk write takes this long, or consecutive writes a third as long, and a majority of "
            + "the nodes has faster disks. 0 disables the detection."
    );

    public static readonly Option<TimeSpan> ReplicaRestartWait = OptionKinds.Duration(
        "replication.restart-wait",
        "1m",
        "0s",
        "3650d",
        "How long a partition whose replicas have all restarted waits for a second replica to compare logs with. One replica then "
            + "leads, and the cluster records an event. Set 3650d to leave that decision to an operator."
    );

    public static readonly Option<TimeSpan> ElectionTimeout = OptionKinds.Duration(
        "metadata.election-timeout",
        "300ms",
        "300ms",
        "10s",
        "The shortest time without a controller before a voter starts an election. It grows up to eightfold on a slow network and after "
            + "repeated elections. The timeouts of heartbeats and peer connections are multiples of it. Use the same value on all nodes."
    );

    public static readonly Option<TimeSpan> VoterRestartWait = OptionKinds.Duration(
        "metadata.restart-wait",
        "20s",
        "0s",
        "3650d",
        "How long a majority of the voters waits for the other voters when a node restarts and finds no controller, in case its disk has lost "
            + "metadata. If a voter stays absent, partitions wait as long again for their replicas on it."
    );
}
