namespace GoQueue.Partitions.Snapshots;

internal static class SnapshotLayout
{
    public const short Magic = 0x4751; // "GQ"
    public const byte Kind = (byte)'P';
    public const byte Version = 2;

    /// <summary>The format version with only a producer section and no section header.</summary>
    public const byte ProducersOnly = 1;

    public const int ChecksumAt = 4;
    public const int ChecksummedFrom = 8;
}
