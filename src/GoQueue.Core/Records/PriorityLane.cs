namespace GoQueue.Core.Records;

/// <summary>
/// The priority of a batch, stored in attribute bits 8-10. Normal is 0, so that producers that set no priority get normal priority.
/// </summary>
public enum PriorityLane : byte
{
    Normal = 0,
    Critical = 1,
    High = 2,
    Low = 3,
    Background = 4,
}
