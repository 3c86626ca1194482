using System.Runtime.InteropServices;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>A coordinator's record of one group's rate tokens and of the leases in each partition. Thread-safe.</summary>
internal sealed class PermitLedger(TimeProvider time)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    /// <summary>A more urgent partition goes first until another partition has waited for this many grants per rank.</summary>
    private const int GrantsPerRank = 8;

    /// <summary>How long a partition defers to those that have waited longer. They may have no consumer, so nothing is reserved.</summary>
    private static readonly TimeSpan Deferral = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Like <see cref="Deferral"/>, for a partition whose priority has the turn. Its consumer may be committing an ack first.
    /// </summary>
    private static readonly TimeSpan PriorityDeferral = TimeSpan.FromMilliseconds(50);

    /// <summary>Like <see cref="PriorityDeferral"/>, if that partition has a waiting poll. The next grant ends both early.</summary>
    private static readonly TimeSpan WaiterDeferral = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly Dictionary<TopicPartition, Entry> entries = [];
    private readonly List<TaskCompletionSource> waiters = [];
    private readonly Dictionary<TopicPartition, (long Turn, TimeSpan Until)> turns = []; // of partitions that waited and were not served
    private readonly List<TaskCompletionSource> deferring = []; // the waits that let another priority go first
    private readonly SharedRateBucket bucket = new();
    private readonly PriorityTurns priorities = new();
    private long held;
    private long grants;
    private bool wasFull;

    private TimeSpan Now => time.GetElapsedTime(0);

    public TopicPartition[] Holders()
    {
        lock (gate)
        {
            return [.. entries.Where(static entry => entry.Value.Usage.Held > 0).Select(static entry => entry.Key)];
        }
    }

    /// <summary>Records the partition's usage and grants as many of the wanted permits as the limits allow.</summary>
    public PermitGrant Exchange(PermitRequest request, GroupSettings settings, LaneWeights weights)
    {
        lock (gate)
        {
            TimeSpan now = Now;

            // A leader repeats a request that it got no response to, and wants nothing. The original can arrive later.
            Entry last = entries.GetValueOrDefault(request.Partition);
            bool isRepeated = last.Request == (request.Usage.Epoch, request.Usage.Sequence);
            if ((isRepeated && request.Wanted > 0) || !TryRecord(request.Partition, request.Usage))
            {
                return PermitGrant.Unavailable;
            }

            priorities.Observe(request.Partition, request.Lanes, request.Wanted, weights, now);
            bucket.Refund(isRepeated ? request with { Unused = last.Granted } : request, settings.Rate, now);
            int granted = Math.Min(request.Wanted, Available(settings, now));
            ref Entry entry = ref CollectionsMarshal.GetValueRefOrNullRef(entries, request.Partition);
            entry = entry with { Request = (request.Usage.Epoch, request.Usage.Sequence), Granted = granted };
            if (granted > 0)
            {
                if (settings.Rate is { } rate)
                {
                    bucket.Take(request, rate, granted, now);
                }

                entry = entry with
                {
                    Usage = request.Usage with { Held = request.Usage.Held + granted },
                    LastGrant = ++grants,
                    MetadataVersion = request.MetadataVersion,
                };
                held += granted;
                priorities.Charge(request.Partition, granted, now);
                turns.Remove(request.Partition);
                deferring.ForEach(static waiter => waiter.TrySetResult());
                deferring.Clear();
            }

            WakeIfAvailable(settings, now);
            return new PermitGrant(
                granted,
                FreeSlots(settings) == 0 ? DeliveryLimit.Concurrency
                    : Available(settings, now) == 0 ? DeliveryLimit.Rate
                    : DeliveryLimit.None
            );
        }
    }

    /// <summary>Records the result of a recount.</summary>
    public void Correct(TopicPartition partition, PermitUsage usage, GroupSettings settings)
    {
        lock (gate)
        {
            if ((usage.Held > 0 || entries.ContainsKey(partition)) && TryRecord(partition, usage))
            {
                WakeIfAvailable(settings, Now);
            }
        }
    }

    /// <summary>Applies the saved state of a slow rate.</summary>
    public void RestoreRate(TimeSpan spentFor)
    {
        lock (gate)
        {
            bucket.Restore(Now + spentFor);
        }
    }

    /// <summary>Drops a partition that had no leader at a metadata version, unless a later leader has received permits.</summary>
    public void Clear(TopicPartition partition, long metadataVersion, GroupSettings settings)
    {
        lock (gate)
        {
            if (entries.TryGetValue(partition, out Entry entry) && entry.MetadataVersion <= metadataVersion)
            {
                held -= entry.Usage.Held;
                entries.Remove(partition);
                turns.Remove(partition);
                WakeIfAvailable(settings, Now);
            }
        }
    }

    /// <summary>
    /// Waits until permits may be available. The partitions return in the order of <see cref="PriorityTurns"/>, or else the least
    /// recently served first; otherwise the partitions on the coordinator's own node would win every permit.
    /// </summary>
    public async Task WaitAsync(PermitRequest request, GroupSettings settings)
    {
        TimeSpan deadline = Now + MaxWait;
        while (true)
        {
            TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            TimeSpan until;
            int? ahead;
            long grantsSeen;
            TimeSpan now = Now;
            lock (gate)
            {
                waiters.RemoveAll(static waiter => waiter.Task.IsCompleted);
                long turn = entries.GetValueOrDefault(request.Partition).LastGrant + (request.Rank * GrantsPerRank);
                int available = Available(settings, now);
                grantsSeen = grants;
                turns[request.Partition] = (turn, (available > 0 ? now : deadline) + Deferral);
                ahead = available > 0 ? priorities.CountAhead(request.Partition, available, now) : null;
                bool isFirst =
                    available > 0
                    && (ahead is null ? turns.Values.Count(other => other.Turn < turn && other.Until > now) < available : ahead == 0);
                if (isFirst || (available == 0 && now >= deadline))
                {
                    return;
                }

                if (ahead is { } count)
                {
                    bool isWaiting = turns.Any(other => other.Value.Until > now && priorities.IsBefore(other.Key, request.Partition, now));
                    until = now + (isWaiting ? WaiterDeferral : PriorityDeferral * Math.Min(count, 2));
                    deferring.RemoveAll(static waiter => waiter.Task.IsCompleted);
                    deferring.Add(changed);
                }
                else if (available > 0)
                {
                    break;
                }
                else
                {
                    until =
                        FreeSlots(settings) == 0 || bucket.NextTokenAt(settings.Rate) > deadline
                            ? deadline
                            : bucket.NextTokenAt(settings.Rate);
                    waiters.Add(changed);
                }
            }

            await changed.CompletedAsync(until - now, time, CancellationToken.None);
            if (ahead is not null && (Interlocked.Read(ref grants) == grantsSeen || Now >= deadline))
            {
                return;
            }
        }

        await Task.Delay(Deferral, time, CancellationToken.None);
    }

    /// <summary>A freed slot also wakes the waiters without a token, so that they start waiting for the token.</summary>
    private void WakeIfAvailable(GroupSettings settings, TimeSpan now)
    {
        bool isFull = FreeSlots(settings) == 0;
        if (Available(settings, now) > 0 || (wasFull && !isFull))
        {
            waiters.ForEach(static waiter => waiter.TrySetResult());
            waiters.Clear();
        }

        wasFull = isFull;
    }

    private int FreeSlots(GroupSettings settings) => settings.Concurrency is { } limit ? (int)Math.Max(0, limit - held) : int.MaxValue;

    private int Available(GroupSettings settings, TimeSpan now) => Math.Min(FreeSlots(settings), bucket.Available(settings.Rate, now));

    private bool TryRecord(TopicPartition partition, PermitUsage usage)
    {
        ref Entry entry = ref CollectionsMarshal.GetValueRefOrAddDefault(entries, partition, out _);
        if (usage.IsOlderThan(entry.Usage))
        {
            return false;
        }

        held += usage.Held - entry.Usage.Held;
        Invariant.Check(held >= usage.Held, "the held permits are the sum over the partitions", usage.Held, held);
        entry = entry with { Usage = usage };
        return true;
    }

    /// <param name="Request">Identifies the partition's last request.</param>
    /// <param name="Granted">The permits in the response to that request.</param>
    private readonly record struct Entry(
        PermitUsage Usage,
        long LastGrant,
        long MetadataVersion,
        (LeaderEpoch Epoch, long Sequence)? Request,
        int Granted
    );
}
