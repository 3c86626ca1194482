namespace GoQueue.Consensus.State;

/// <summary>
/// Tracks the applied sequence numbers of one proposer. All numbers below the floor are settled; the rest are listed individually.
/// </summary>
internal sealed class ClientSession(long boot, long floor, IEnumerable<long> applied)
{
    /// <summary>The maximum range of outstanding sequence numbers per proposer. An envelope that exceeds it is rejected.</summary>
    public const int MaxOpen = 1 << 16;

    private readonly SortedSet<long> applied = [.. applied];

    public long Boot { get; } = boot;

    public long Floor { get; private set; } = floor;

    /// <summary>The applied sequence numbers at or above the floor, in ascending order.</summary>
    public IReadOnlyCollection<long> Applied => applied;

    /// <summary>Index of the last entry of this proposer.</summary>
    public long LastIndex { get; set; }

    public bool Contains(long sequence) => sequence < Floor || applied.Contains(sequence);

    /// <summary>Records a sequence number. Returns false for a duplicate.</summary>
    public bool TryAdd(long sequence, long newFloor)
    {
        if (Contains(sequence))
        {
            return false;
        }

        applied.Add(sequence);
        if (newFloor > Floor)
        {
            Floor = newFloor;
            while (applied.Count > 0 && applied.Min < Floor)
            {
                applied.Remove(applied.Min);
            }
        }

        return true;
    }
}
