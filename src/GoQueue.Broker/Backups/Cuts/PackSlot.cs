namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The position of a small part in a pack, which is an object with the concatenated parts of many partitions.</summary>
internal readonly record struct PackSlot(Guid Pack, int Position)
{
    /// <summary>Larger parts get their own object.</summary>
    public const int MaxPartBytes = 256 << 10;

    public const int MaxBytes = BackupPart.TargetBytes + MaxPartBytes;

    public static string KeyOf(Generation generation, long cut, Guid pack) => $"{BackupPart.PrefixOf(generation, cut)}{pack:N}.pack";
}
