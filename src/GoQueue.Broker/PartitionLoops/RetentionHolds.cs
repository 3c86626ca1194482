using System.Collections.Frozen;
using GoQueue.Core;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Connects a leader's retention with its deliveries. The deliveries report the messages that retention must wait for, and retention
/// publishes what they must do so that the wait ends. Thread-safe.
/// </summary>
internal sealed class RetentionHolds
{
    private readonly Lock gate = new();
    private readonly Dictionary<IHeldMessages, GroupId> holders = []; // guarded by gate
    private volatile IReadOnlyDictionary<GroupId, RetentionDemand> demands = FrozenDictionary<GroupId, RetentionDemand>.Empty;

    public bool HasDemands => demands.Count > 0;

    public void Add(GroupId group, IHeldMessages holder)
    {
        lock (gate)
        {
            holders[holder] = group;
        }
    }

    public void Remove(IHeldMessages holder)
    {
        lock (gate)
        {
            holders.Remove(holder);
        }
    }

    /// <summary>Returns the messages that a group holds, sorted by their first offsets.</summary>
    /// <param name="includesLeased">False returns only the messages whose leases have ended.</param>
    public OffsetRange[] HeldBy(GroupId group, bool includesLeased)
    {
        IHeldMessages[] current;
        lock (gate)
        {
            current = [.. holders.Where(one => one.Value == group).Select(static one => one.Key)];
        }

        return [.. current.SelectMany(one => includesLeased ? one.Unsettled() : one.Ending()).OrderBy(static range => range.First)];
    }

    /// <summary>Returns the default demand, which concerns no message, if retention does not wait for the group.</summary>
    public RetentionDemand DemandOn(GroupId group) => demands.GetValueOrDefault(group);

    /// <summary>Replaces the demands. The caller must not change them afterwards.</summary>
    public void Publish(IReadOnlyDictionary<GroupId, RetentionDemand> next) =>
        demands = next.Count > 0 ? next : FrozenDictionary<GroupId, RetentionDemand>.Empty;
}

/// <summary>The messages of one delivery that may still need a dead letter, although the partition state has no failure for them.</summary>
internal interface IHeldMessages
{
    /// <summary>Returns the leased messages and those of <see cref="Ending"/>.</summary>
    IEnumerable<OffsetRange> Unsettled();

    /// <summary>Returns the messages whose lease has ended, and whose failure, dead letter or transaction is not stored yet.</summary>
    IEnumerable<OffsetRange> Ending();
}

/// <summary>Messages that are being settled.</summary>
internal sealed class HeldRanges(OffsetRange[] ranges) : IHeldMessages
{
    public IEnumerable<OffsetRange> Unsettled() => ranges;

    public IEnumerable<OffsetRange> Ending() => ranges;
}

/// <summary>What a group must do while retention waits for it.</summary>
/// <param name="OverdueBelow">
/// Retention is due for the messages below this offset. The group counts those that have never failed as lost instead of leasing them.
/// Otherwise a slow consumer would always hold the oldest message.
/// </param>
/// <param name="RevokedBelow">Retention has waited as long as it may for the leases below this offset. The group dead-letters them.</param>
internal readonly record struct RetentionDemand(Offset OverdueBelow, Offset RevokedBelow);
