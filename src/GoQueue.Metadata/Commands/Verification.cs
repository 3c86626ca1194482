namespace GoQueue.Metadata.Commands;

/// <summary>The evidence on which an unverified replica is elected. The numbers are part of the stored format.</summary>
public enum Verification : byte
{
    /// <summary>The change elects no unverified replica.</summary>
    None = 0,

    /// <summary>The logs were compared. The leader has every committed record, unless two disks have lost data.</summary>
    Compared = 1,

    /// <summary>The comparison could not rule out a loss, so the election is recorded as an event.</summary>
    Inconclusive = 2,
}
