using System.Collections.Concurrent;

namespace GoQueue.Client.Groups;

/// <summary>Tracks a consumer's unsettled leases, in order to renew them and to release them on shutdown.</summary>
internal sealed class LeaseBook
{
    private readonly ConcurrentDictionary<LeaseRun, bool> runs = new();
    private long lastSequence;

    public ProgressReports Progress { get; } = new();

    public long NextSequence() => Interlocked.Increment(ref lastSequence);

    public void Add(LeaseRun run) => runs[run] = true;

    public void Remove(LeaseRun run) => runs.TryRemove(run, out _);

    /// <summary>
    /// Releases unsettled messages in offset order, so that they are redelivered in order. A key-ordered group needs the reverse order; see
    /// <see cref="ReturnedKeys.Add"/>.
    /// </summary>
    /// <param name="alsoInHands">Whether to include messages already delivered to the application.</param>
    /// <param name="partition">The partition to release; null for all.</param>
    public void GiveBack(bool alsoInHands, HeldPartition? partition = null)
    {
        IEnumerable<LeaseRun> selected = runs.Keys.Where(run => partition is null || run.Partition == partition);
        foreach (LeaseRun run in selected.OrderBy(run => run.Returned is null ? run.First : -run.First))
        {
            run.GiveBack(alsoInHands);
        }
    }

    /// <summary>Whether the user has messages of the partition that are not settled.</summary>
    public bool HasUnsettledDeliveries(HeldPartition partition) =>
        runs.Keys.Any(run => run.Partition == partition && run.HasUnsettledDeliveries());

    /// <summary>Marks the partition's unsettled messages as lost.</summary>
    public void Lose(HeldPartition partition)
    {
        foreach (LeaseRun run in runs.Keys.Where(run => run.Partition == partition))
        {
            for (long offset = run.First; offset < run.End; offset++)
            {
                run.TryTakeAway(offset);
            }
        }
    }

    /// <summary>Closes the leases below an offset locally, because a commit has covered them.</summary>
    public void CloseBefore(HeldPartition partition, long next)
    {
        foreach ((LeaseRun run, long offset) in OpenBefore(partition, next))
        {
            run.TryClose(offset);
        }
    }

    /// <summary>Returns the unsettled messages below an offset, in the order of their arrival.</summary>
    public IEnumerable<(LeaseRun Run, long Offset)> OpenBefore(HeldPartition partition, long next)
    {
        foreach (LeaseRun run in runs.Keys.Where(run => run.Partition == partition && run.First < next).OrderBy(static run => run.Sequence))
        {
            for (long offset = run.First; offset < Math.Min(run.End, next); offset++)
            {
                if (run.IsOpen(offset))
                {
                    yield return (run, offset);
                }
            }
        }
    }

    /// <summary>Returns a partition with an unsettled lease that was received before the given time, or null.</summary>
    public HeldPartition? FindHeldSince(long ticks) => runs.Keys.FirstOrDefault(run => run.ReceivedAt < ticks)?.Partition;

    /// <summary>Renews leases of which less than two thirds are left; not those that were held for too long.</summary>
    /// <param name="now">Ticks of the client's clock.</param>
    public void Renew(long now, TimeSpan visibility, TimeSpan renewFor)
    {
        foreach (LeaseRun run in runs.Keys)
        {
            if (run.ExpiresAt != LeaseRun.Never && run.ExpiresAt - now < visibility.Ticks * 2 / 3 && now - run.ReceivedAt < renewFor.Ticks)
            {
                run.Renew(visibility);
            }
        }
    }
}
