using System.Runtime.InteropServices;

namespace GoQueue.History.Checking.Facts;

/// <summary>
/// Tracks when each leader epoch of each partition was first observed. A leader change loses in-memory state such as leases.
/// </summary>
internal sealed class LeaderTimes
{
    private readonly Dictionary<int, SortedDictionary<long, long>> seen = [];

    private readonly Dictionary<int, List<long>> deposed = [];

    /// <param name="isOwn">Whether the node reports itself as the leader.</param>
    public void Observe(int partition, long epoch, long time, bool isOwn)
    {
        if (!seen.TryGetValue(partition, out SortedDictionary<long, long>? epochs))
        {
            seen.Add(partition, epochs = []);
        }

        epochs.TryAdd(epoch, time);
        if (isOwn && epoch < epochs.Keys.Last())
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(deposed, partition, out _) ??= []).Add(time);
        }
    }

    /// <summary>Returns whether a stale leader may have responded during the interval. Call this only after the last event.</summary>
    /// <param name="late">The maximum observation delay, which is also how long an observation stays valid.</param>
    public bool MayBeDeposed(int partition, long from, long to, long late) =>
        deposed.TryGetValue(partition, out List<long>? times) && times.Exists(time => time > from - late && time <= to + late);

    /// <summary>
    /// Returns whether the leader may have changed during the interval. Call this only after the last event, because observations lag.
    /// </summary>
    /// <param name="late">The maximum observation delay.</param>
    public bool MayHaveChanged(int partition, long from, long to, long late) =>
        seen.TryGetValue(partition, out SortedDictionary<long, long>? epochs)
        && epochs.Any(first => first.Key > 0 && first.Value > from && first.Value <= to + late);

    /// <summary>Returns the times at which new leaders were first observed.</summary>
    public IEnumerable<long> Changes(int partition) =>
        seen.GetValueOrDefault(partition)?.Where(static first => first.Key > 0).Select(static first => first.Value) ?? [];
}
