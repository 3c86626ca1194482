namespace GoQueue.Storage.Directories;

/// <summary>How much free space a disk has. The numbers are part of the peer protocol.</summary>
public enum DiskLevel : byte
{
    Normal = 0,

    /// <summary>An operator should free space. All requests still work.</summary>
    Low = 1,

    /// <summary>Only the reserve is left, so new messages are rejected.</summary>
    Full = 2,
}
