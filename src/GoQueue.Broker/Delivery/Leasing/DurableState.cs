using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Replicates the parts of a delivery that a successor restores: durable leases, slow rates and the filter in use. Thread-safe.
/// </summary>
/// <param name="loaded">The cursor from which the delivery was loaded.</param>
internal sealed class DurableState(DeliveryState state, GroupCursor loaded)
{
    private readonly Lock gate = state.Gate;
    private readonly GroupView partition = state.Partition;
    private readonly DeliveryServices services = state.Services;
    private volatile bool hasLeases = !loaded.Leases.IsEmpty;
    private long filter = loaded.Filter.Id;
    private Task<PublishReceipt> ratesSaved = Task.FromResult(default(PublishReceipt)); // guarded by gate

    /// <summary>Whether the partition state may hold leases. That outlasts the group's setting.</summary>
    public bool HasLeases => hasLeases;

    /// <summary>Records a change of the filter before a poll uses it, so that no earlier message is explained by it.</summary>
    public async ValueTask<Error> SaveFilterAsync(long id)
    {
        if (id == Volatile.Read(ref filter) || services.Image.Level < FeatureLevel.AppliedFilters)
        {
            return default;
        }

        Offset since;
        lock (gate)
        {
            since = Offset.Max(state.Leases.ScannedEnd, state.Lanes?.ScannedEnd ?? Offset.Zero);
            since = Offset.Max(since, state.Marks?.Places.End ?? Offset.None);
        }

        Error error = await state.AppendAsync(CursorRecords.FilterChanged(state.Group, new AppliedFilter(id, since), state.Wall));
        if (error.Code == ErrorCode.None)
        {
            Volatile.Write(ref filter, id);
        }

        return error;
    }

    /// <summary>Commits the leases of a poll.</summary>
    public ValueTask<Error> GrantAsync(Poll poll)
    {
        SharedBuffer record;
        lock (gate)
        {
            hasLeases = true;
            record = DurableLeases.Granted(state.Group, state.Leases, poll, services);
        }

        return state.AppendAsync(record);
    }

    /// <summary>Commits receipts that were just extended or released.</summary>
    public ValueTask<Error> ChangeAsync(Receipt[] changed)
    {
        SharedBuffer record;
        lock (gate)
        {
            hasLeases = true;
            record = DurableLeases.Changed(state.Group, state.Leases, changed, services);
        }

        return state.AppendAsync(record);
    }

    /// <summary>
    /// Returns the leases that a stored failure of these messages removes from the cursor, although the group keeps them. Call it before
    /// the messages are queued, and pass the result to <see cref="ChangeAsync"/> after the failure is appended.
    /// </summary>
    public Receipt[] KeptFollowersOf(List<MessageRun> failed)
    {
        lock (gate)
        {
            return state.Leases.IsOrdered && state.Leases.KeepsFollowers()
                ?
                [
                    .. state
                        .Leases.DeliveriesOfKeys(failed)
                        .SelectMany(state.Leases.Of)
                        .Select(lease => new Receipt(partition.Partition, lease.First, lease.Count, lease.Delivery)),
                ]
                : [];
        }
    }

    /// <summary>Removes the stored leases of messages whose leases have ended without a settlement or a recorded failure.</summary>
    public Task<Error> ReleaseAsync(IReadOnlyList<MessageRun> ended) =>
        ReleaseAsync(lease => ended.Any(run => run.First <= lease.Message && lease.Message < run.End));

    /// <summary>Removes the selected stored leases that no longer exist in memory, so that no successor restores them.</summary>
    public async Task<Error> ReleaseAsync(Func<DurableLease, bool> selects)
    {
        if (!hasLeases)
        {
            return default;
        }

        Result<GroupCursor?> stored = await partition.InspectAsync(one =>
            one.Cursors.TryGet(state.Group, out GroupCursor? cursor) ? cursor : null
        );
        if (stored is not { IsOk: true, Value: { } found })
        {
            return stored.Error;
        }

        List<DurableLease> ended = [.. found.Leases.Where(selects)];
        lock (gate)
        {
            ended.RemoveAll(lease => state.Leases.Of(lease.Delivery).Any(held => held.First <= lease.Message && lease.Message < held.End));
        }

        return ended.Count == 0
            ? default
            : await state.AppendAsync(
                CursorRecords.Leased(
                    state.Group,
                    ended.Select(static lease => DurableLease.Release(lease.Message, lease.Delivery)),
                    state.Wall
                )
            );
    }

    /// <summary>
    /// Commits the changed buckets of slow rates. Also waits for a concurrent call, which may have taken the caller's changes.
    /// </summary>
    public async ValueTask<Error> SaveRatesAsync()
    {
        if (state.Limiter is not { } limiter)
        {
            return default;
        }

        TaskCompletionSource<PublishReceipt>? saving = null;
        List<KeyValuePair<long, TimeSpan>> buckets;
        Task<PublishReceipt> earlier;
        lock (gate)
        {
            buckets = limiter.TakeUnsavedRates();
            earlier = ratesSaved;
            if (buckets.Count > 0 && services.Image.Level >= FeatureLevel.DurableRates)
            {
                saving = new(TaskCreationOptions.RunContinuationsAsynchronously);
                ratesSaved = saving.Task;
            }
        }

        if (saving is null)
        {
            return earlier.IsCompleted ? default : (await earlier).Error;
        }

        TimeSpan now = state.Now;
        UnixMillis wall = state.Wall;
        List<SpentRate> rates = buckets.ConvertAll(bucket => new SpentRate(
            bucket.Key,
            new UnixMillis(wall.Value + (long)Math.Max(0, (bucket.Value - now).TotalMilliseconds))
        ));
        PublishReceipt saved = await partition.AppendStateAsync(CursorRecords.RatesSpent(state.Group, rates, wall), state.Leadership);
        saving.SetResult(saved);
        return saved.Error;
    }
}
