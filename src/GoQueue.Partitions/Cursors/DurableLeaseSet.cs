using System.Collections.Immutable;
using GoQueue.Core;

namespace GoQueue.Partitions.Cursors;

/// <summary>Operations on the durable leases of one cursor, which are sorted by offset.</summary>
internal static class DurableLeaseSet
{
    public static readonly ImmutableSortedSet<DurableLease> Empty = ImmutableSortedSet<DurableLease>.Empty.WithComparer(
        Comparer<DurableLease>.Create(static (one, other) => one.Message.CompareTo(other.Message))
    );

    public static ImmutableSortedSet<DurableLease> Without(this ImmutableSortedSet<DurableLease> leases, Offset first, Offset end) =>
        leases.IsEmpty ? leases : leases.Except(leases.Within(first, end));

    public static IEnumerable<DurableLease> Within(this ImmutableSortedSet<DurableLease> leases, Offset first, Offset end)
    {
        int at = leases.IndexOf(DurableLease.Release(first, 0));
        for (at = at >= 0 ? at : ~at; at < leases.Count && leases[at].Message < end; at++)
        {
            yield return leases[at];
        }
    }

    /// <summary>
    /// Removes leases that ended without a settlement. As on the leader, that also revokes the later messages of the same key and delivery.
    /// </summary>
    public static ImmutableSortedSet<DurableLease> Revoke(this ImmutableSortedSet<DurableLease> leases, List<DurableLease> ended)
    {
        Dictionary<(long Delivery, long? Key), Offset> firstOfKey = ended
            .Where(static lease => lease.KeyHash is not null)
            .GroupBy(static lease => (lease.Delivery, lease.KeyHash))
            .ToDictionary(static key => key.Key, static key => key.Min(static lease => lease.Message));
        IEnumerable<DurableLease> later =
            firstOfKey.Count == 0
                ? []
                : leases.Where(lease => firstOfKey.TryGetValue((lease.Delivery, lease.KeyHash), out Offset first) && lease.Message > first);
        return leases.Except(ended.Concat(later));
    }

    /// <summary>Applies grants, extensions and releases. A release affects only its own delivery.</summary>
    public static ImmutableSortedSet<DurableLease> Apply(this ImmutableSortedSet<DurableLease> leases, DurableLease[] changes)
    {
        List<DurableLease> ended = [];
        foreach (DurableLease change in changes)
        {
            if (
                leases.TryGetValue(change, out DurableLease held)
                && (change.DurationMillis == 0 ? held.Delivery == change.Delivery : held.Delivery != change.Delivery)
            )
            {
                ended.Add(held);
            }
        }

        DurableLease[] granted = Array.FindAll(changes, static change => change.DurationMillis > 0);
        return leases.Revoke(ended).Except(granted).Union(granted);
    }
}
