namespace GoQueue.Broker.Tiering;

/// <summary>A node's settings for tiered topics. They apply only if <see cref="BrokerEnvironment.ObjectStore"/> is set.</summary>
public sealed record TieringOptions
{
    /// <summary>Memory for downloaded data, capped at a quarter of the node's memory budget. Default 128 MiB.</summary>
    public long CacheBytes { get; set; } = 128 << 20;

    /// <summary>The upload rate of the node. The default, 0, is unlimited.</summary>
    public long UploadBytesPerSecond { get; set; }

    /// <summary>How long records in an unsealed segment wait for their upload. Default 10 minutes.</summary>
    public TimeSpan Interval { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>How long expired and orphaned objects are kept at least, for reads and backups that use them. Default 1 hour.</summary>
    public TimeSpan DeleteDelay { get; set; } = TimeSpan.FromHours(1);

    /// <summary>How long a fetch waits for the store before it fails with a retriable error. Default 5 seconds.</summary>
    public TimeSpan ReadTimeout { get; set; } = TimeSpan.FromSeconds(5);
}
