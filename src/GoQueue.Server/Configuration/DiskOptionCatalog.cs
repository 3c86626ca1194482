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
}
