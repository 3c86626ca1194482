namespace GoQueue.Client.Groups;

/// <summary>
/// Pairs the messages of one consumer with the slots of a <see cref="SharedConcurrency"/>. An idle consumer polls without a slot. While
/// slots are scarce, the consumer waits for its turn before it polls, so that its backlog stays available to other workers. One caller at
/// a time.
/// </summary>
internal sealed class SlotReader(GroupContext context, MessageSource source, SemaphoreSlim slots)
{
    /// <summary>A message that cannot start within this time is released, as a prefetched one is.</summary>
    private static readonly TimeSpan MaxSlotWait = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a slot stays reserved for a poll, whose messages another worker may have taken.</summary>
    private static readonly TimeSpan MaxReservation = TimeSpan.FromMilliseconds(500);

    private bool areSlotsScarce;

    /// <summary>Returns a message with a slot, which the caller must release, or null at the end.</summary>
    public async ValueTask<GroupMessage?> NextAsync(CancellationToken stop)
    {
        while (true)
        {
            GroupMessage? message = null;
            if (!areSlotsScarce && (message = await source.NextAsync(stop).ConfigureAwait(false)) is null)
            {
                return null;
            }

            Task slot = slots.WaitAsync(stop);
            await slot.WaitAsync(MaxSlotWait, context.Client.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            areSlotsScarce = !slot.IsCompleted;
            if (areSlotsScarce && message is not null)
            {
                source.ReleaseQueued();
                source.TryBegin(message); // releases the message, like all others of its poll
                message = null;
            }

            await slot.ConfigureAwait(false);
            if ((message ?? await ReadReservedAsync(stop).ConfigureAwait(false)) is { } paired)
            {
                return paired;
            }

            areSlotsScarce = false;
        }
    }

    /// <summary>Releases the slot unless a message arrives in time.</summary>
    private async Task<GroupMessage?> ReadReservedAsync(CancellationToken stop)
    {
        GroupMessage? message = null;
        using CancellationTokenSource reservation = new(MaxReservation, context.Client.Time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(reservation.Token, stop);
        try
        {
            return message = await source.NextAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            if (message is null)
            {
                slots.Release();
            }
        }
    }
}
