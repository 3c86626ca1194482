namespace GoQueue.Cli.Bench;

/// <summary>Counts distinct and redelivered stamped messages across all workers of a queue. Thread-safe.</summary>
internal sealed class OnceCheck(int partitions)
{
    private readonly Lock gate = new();
    private readonly Dictionary<int, ulong[]> seen = []; // bitmap of sequence numbers per sender and partition

    /// <summary>The number of distinct messages.</summary>
    public long Distinct { get; private set; }

    /// <summary>The number of redeliveries.</summary>
    public long Repeated { get; private set; }

    public void See(int partition, in StampedPayload stamp)
    {
        int word = (int)(stamp.Sequence >> 6);
        ulong bit = 1UL << (int)(stamp.Sequence & 63);
        lock (gate)
        {
            int key = (stamp.Producer * partitions) + partition;
            if (!seen.TryGetValue(key, out ulong[]? bits) || bits.Length <= word)
            {
                Array.Resize(ref bits, Math.Max(1024, word * 2));
                seen[key] = bits;
            }

            bool isRepeated = (bits[word] & bit) != 0;
            bits[word] |= bit;
            Repeated += isRepeated ? 1 : 0;
            Distinct += isRepeated ? 0 : 1;
        }
    }
}
