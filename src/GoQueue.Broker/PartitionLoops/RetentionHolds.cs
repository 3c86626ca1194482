using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Connects a leader's retention with its deliveries. Retention claims a group before it decides, and releases the claim when its records
/// are committed. No lease begins in between. Thread-safe.
/// </summary>
internal sealed class RetentionHolds
{
    private readonly Lock gate = new();
    private readonly Dictionary<IHeldMessages, GroupId> holders = []; // guarded by gate
    private readonly HashSet<GroupId> claimed = []; // guarded by gate
    private long claims;
    private long replacements;

    /// <summary>Changes with each claim.</summary>
    public long Version => Volatile.Read(ref claims);

    /// <summary>Changes before each replacement of runs. A holder that was loaded meanwhile must adopt the cursor after it is added.</summary>
    public long Replacements => Volatile.Read(ref replacements);

    /// <summary>Returns false if the holder may have missed a decision, and must be loaded again.</summary>
    /// <param name="version">The <see cref="Version"/> before the holder was loaded.</param>
    public bool TryAdd(GroupId group, IHeldMessages holder, long version)
    {
        using Lock.Scope held = gate.EnterScope();
        if (version == claims && claimed.Contains(group))
        {
            holder.Claim(Offset.Zero);
        }

        return version == claims && holders.TryAdd(holder, group);
    }

    public void Remove(IHeldMessages holder)
    {
        using Lock.Scope held = gate.EnterScope();
        holders.Remove(holder);
    }

    /// <summary>Returns the messages that a group holds, sorted by their first offsets.</summary>
    public OffsetRange[] HeldBy(GroupId group) =>
        [.. Of(group).SelectMany(static one => one.Unsettled()).OrderBy(static range => range.First)];

    /// <inheritdoc cref="IHeldMessages.Claim"/>
    public ClaimedMessages[] Claim(GroupId group, Offset revokedBelow)
    {
        lock (gate)
        {
            claims++;
            claimed.Add(group);
        }

        return [.. Of(group).Select(one => one.Claim(revokedBelow)).OfType<ClaimedMessages>()];
    }

    /// <summary>Ends all claims.</summary>
    public void Release()
    {
        IHeldMessages[] released;
        lock (gate)
        {
            released = claimed.Count == 0 ? [] : [.. claimed.Order().SelectMany(Of)];
            claimed.Clear();
        }

        Array.ForEach(released, static one => one.Release());
    }

    /// <summary>Returns the holders that a replacement of a group's runs must ask.</summary>
    public IHeldMessages[] ToReplace(GroupId group)
    {
        Interlocked.Increment(ref replacements);
        return Of(group);
    }

    public IHeldMessages[] Of(GroupId group)
    {
        using Lock.Scope held = gate.EnterScope();
        return [.. holders.Where(one => one.Value == group).Select(static one => one.Key)];
    }
}

/// <summary>One delivery, as retention sees it.</summary>
internal interface IHeldMessages
{
    /// <summary>Whether the delivery is current and has restored the durable leases, so that the other ones in the cursor have ended.</summary>
    bool KnowsLeases { get; }

    /// <summary>Keeps polls from leasing replaced runs. The delivery itself replaces a held run if that run waits again.</summary>
    /// <param name="messages">Sorted. Those that this delivery holds are removed.</param>
    /// <param name="stored">The messages that the partition state shows as held.</param>
    /// <returns>The action that ends the claim once a cursor is committed, or null if nothing is claimed.</returns>
    Action<GroupCursor>? ClaimWaiting(List<Offset> messages, OffsetSet stored, Func<Offset, Successor> successorOf);

    /// <summary>Returns the messages that may still need a dead letter, although the partition state may have no failure for them.</summary>
    IEnumerable<OffsetRange> Unsettled();

    /// <summary>Stops leasing, and ends the leases below an offset. Returns null for a delivery of an earlier leader epoch.</summary>
    ClaimedMessages? Claim(Offset revokedBelow);

    /// <summary>Applies the records that retention has just appended.</summary>
    /// <param name="ended">The messages that the records settle or reject.</param>
    void Adopt(GroupCursor cursor, OffsetSet ended, IReadOnlyList<FailedMessages> rejected);

    void Release();
}

/// <param name="Held">The messages whose state the cursor may not show yet.</param>
/// <param name="KnowsLeases">Whether the delivery has restored the durable leases, so that the other ones in the cursor have ended.</param>
internal sealed record ClaimedMessages(OffsetRange[] Held, OffsetRange[] Revoked, bool KnowsLeases);

/// <summary>The run that replaces another one.</summary>
/// <param name="Offset">None unless the run is in this partition and has no delay.</param>
internal readonly record struct Successor(IdHash Id, long Token, Offset Offset);
