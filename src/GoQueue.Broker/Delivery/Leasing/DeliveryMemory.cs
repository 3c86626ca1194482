using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Pauses a delivery's scan for new messages while its unsettled ones use too much memory (docs/adr/0090). Retries continue, and free that
/// memory. Thread-safe.
/// </summary>
internal sealed class DeliveryMemory(DeliveryState state)
{
    private readonly StatePool pool = state.Services.Memory.Deliveries;

    // These fields are guarded by the gate.
    private long reported;
    private bool isMeasuring;
    private bool isReleased;

    public void Tick()
    {
        lock (state.Gate)
        {
            if (isReleased || isMeasuring)
            {
                return;
            }

            pool.Report(
                ref reported,
                state.Leases.SizeBytes + state.Runs.SizeBytes + (state.Marks?.Places.SizeBytes ?? 0) + (state.Lanes?.SizeBytes ?? 0)
            );
            bool isNearlyFull = !pool.MayGrow(pool.UsedBytes);
            state.Lanes?.LacksMemory = isNearlyFull;
            if (!isNearlyFull)
            {
                Pause(false);
                return;
            }

            isMeasuring = true;
        }

        state.Tasks.Observe(MeasureAsync(), "measuring unsettled messages");
    }

    /// <summary>The caller holds the gate.</summary>
    public void Release()
    {
        isReleased = true;
        pool.Report(ref reported, 0);
    }

    private async Task MeasureAsync()
    {
        Result<long> stored = await state.Partition.InspectAsync(partition =>
            partition.Cursors.TryGet(state.Group, out GroupCursor? cursor) ? cursor.UnsettledBytes : 0
        );
        lock (state.Gate)
        {
            isMeasuring = false;
            Pause(stored.IsOk && !pool.MayGrow(stored.Value + reported));
        }
    }

    private void Pause(bool pauses)
    {
        bool resumes = state.Leases.LacksMemory && !pauses;
        state.Leases.LacksMemory = pauses;
        if (pauses)
        {
            state.Services.Memory.OnStateShortage?.Invoke();
        }
        else if (resumes)
        {
            state.Wake();
        }
    }
}
