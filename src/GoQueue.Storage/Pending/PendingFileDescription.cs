namespace GoQueue.Storage.Pending;

/// <summary>Identifies a pending file to another replica. Equal descriptions imply equal content.</summary>
/// <param name="First">The number of the first seal in the file.</param>
/// <param name="Last">The number of the last seal in the file.</param>
public readonly record struct PendingFileDescription(short Part, long First, long Last, long SizeBytes, uint Checksum)
{
    internal PendingFileName Name => new(Part, First, Last);
}
