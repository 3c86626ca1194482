using System.Runtime.InteropServices;
using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <content>
/// Per-key ordering (Q15). At most one delivery holds messages of a key; later messages wait until those are settled. Returning a message
/// also revokes the consumer's later messages of that key, so that it is processed first. An SQS queue keeps those leases.
/// </content>
internal sealed partial class GroupLeases
{
    /// <summary>Maximum messages blocked by earlier ones with the same key. The scan pauses at this limit.</summary>
    public const int MaxHeld = 100_000;

    /// <summary>How many messages an SQS queue sorts by key before it fills a batch.</summary>
    private const int LookAhead = 10_000;

    private readonly Dictionary<long, KeyOrderState> keyStates = []; // by key id
    private readonly Dictionary<Offset, long> keyOf = []; // key ids of active messages
    private Offset restoredEnd = Offset.Zero; // the end of the failures of earlier leaders
    private HashSet<long>? shortKeys; // ids of restored leases that have only 32 bits
    private readonly Dictionary<Offset, (DeliveryAttempts History, TimeSpan Until)> failedBefore = [];

    /// <summary>Whether the group keeps the order of each key.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>Whether the later leases of a key outlast the return of a message, as in an SQS queue.</summary>
    public Func<bool> KeepsFollowers { get; set; } = static () => false;

    /// <summary>Messages that wait for an earlier one of their key.</summary>
    public int Held { get; private set; }

    /// <summary>Null unless the group has per-key limits.</summary>
    public KeyThrottle? Keys { get; private set; }

    /// <summary>An estimate of the memory of the leases and the waiting keys. The cursor accounts for failed messages.</summary>
    public long SizeBytes => ((deliveries.Count + keyStates.Count) * 300L) + (Held * 64L) + (Keys?.SizeBytes ?? 0);

    /// <summary>Set by <see cref="DeliveryMemory"/>.</summary>
    public bool LacksMemory { get; set; }

    /// <summary>A new leader that keeps an order reaches the retries by scanning, so a lack of memory must not stop it earlier.</summary>
    public bool MayLookFurther =>
        Held < MaxHeld && Keys is not { IsFull: true } && (!LacksMemory || Next < restoredEnd || Backoffs.HasUnreached);

    /// <summary>Whether an SQS queue scans further. Blocked and failing keys must not hide the keys after them.</summary>
    public bool WantsMoreKeys(TimeSpan now) =>
        !HasWaiting(now) || Next < restoredEnd || Ready.Admitted + (Ready.HasYielding ? 0 : Held) < LookAhead;

    /// <summary>Returns the id under which a record's key is tracked; null without a key.</summary>
    public long? KeyOf(in Record record) => record.KeyIsNull ? null : Resolve(KeyId.Of(record.Key));

    /// <summary>A key whose lease was restored with a short id keeps that id, so that its later messages wait for the lease.</summary>
    public long Resolve(long id) => shortKeys?.Contains(KeyId.ShortOf(id)) is true ? KeyId.ShortOf(id) : id;

    public long? KeyOf(Offset message) => keyOf.TryGetValue(message, out long key) ? key : Keys?.KeyOf(message);

    /// <inheritdoc cref="KeyThrottle.Advance"/>
    public bool AdvanceKeys(GroupSettings settings, LaneShares shares, IReadOnlySet<uint>? waiting, Offset start, TimeSpan now)
    {
        Keys = settings.HasKeyLimits() || Keys is { Parked: > 0 } ? Keys ?? NewThrottle() : null;
        Keys?.Shares = shares;
        return Keys?.Advance(settings, waiting, Offset.Max(start, Committed), now) ?? false;
    }

    /// <summary>Returns true if the per-key limits allow one message to be leased now. Otherwise queues it until they do.</summary>
    public bool TryAdmit(long? key, in MessageRun message, TimeSpan now)
    {
        if (Keys is null || key is not { } hash || Keys.TryAdmit(hash, message, now))
        {
            return true;
        }

        if (keyStates.TryGetValue(hash, out KeyOrderState? state) && state.HasActiveBefore(message.First))
        {
            Return(message, TimeSpan.Zero); // it must also wait for the earlier messages of its key
            return false;
        }

        state?.Delivery = null;
        Keys.Park(hash, message);
        return false;
    }

    /// <summary>Marks the key of a restored lease as in flight, so that its later messages wait.</summary>
    public void RestoreKey(Offset message, long? key)
    {
        if (key is not null)
        {
            (Keys ??= NewThrottle()).Restore(key.Value, message);
        }

        if (key <= uint.MaxValue)
        {
            (shortKeys ??= []).Add(key.Value);
        }

        if (IsOrdered && key is { } hash)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(keyStates, hash, out _) ??= new KeyOrderState(isTracked: true)).Activate(message);
            keyOf.Add(message, hash);
        }
    }

    /// <inheritdoc cref="KeyThrottle.RestoreRate"/>
    public void RestoreRate(long key, TimeSpan fullAt) => (Keys ??= NewThrottle()).RestoreRate(key, fullAt);

    /// <summary>Returns the restored history of a scanned message that will not be delivered.</summary>
    public DeliveryAttempts TakeHistory(Offset message) =>
        failedBefore.Remove(message, out (DeliveryAttempts History, TimeSpan Until) known) ? known.History : default;

    /// <summary>
    /// Revokes the later messages of the same keys and delivery, as a return would, but leaves the given messages active.
    /// </summary>
    public void RevokeFollowers(in MessageRun run)
    {
        for (Offset message = run.First; message < run.End; message = message.Next)
        {
            if (keyOf.TryGetValue(message, out long key))
            {
                HoldFollowers(keyStates[key], key, message);
            }
        }
    }

    /// <summary>Returns the deliveries that hold the keys of some active messages.</summary>
    public IEnumerable<long> DeliveriesOfKeys(IEnumerable<MessageRun> runs) =>
        runs.SelectMany(static run => Enumerable.Range(0, run.Count), static (run, i) => run.First + i)
            .Select(message => keyOf.TryGetValue(message, out long key) ? keyStates[key].DeliveryOf(message) : null)
            .OfType<long>()
            .Distinct();

    /// <summary>Restores the failure history from a previous leader, for use when the scan reaches these messages.</summary>
    public void RestoreFailures(in MessageRun run, TimeSpan until)
    {
        restoredEnd = Offset.Max(restoredEnd, run.End);
        for (int i = 0; i < run.Count; i++)
        {
            failedBefore[run.First + i] = (run.History, until);
        }
    }

    /// <summary>
    /// Returns true if a scanned message can join the delivery now. Otherwise queues it until its key is free or its backoff ends.
    /// </summary>
    /// <param name="key">Hash of the key; null without one.</param>
    /// <param name="delivery">Null always queues the message.</param>
    public bool TryBegin(long? key, Offset message, long? delivery, TimeSpan now, out DeliveryAttempts attempts)
    {
        (attempts, TimeSpan until) = failedBefore.Remove(message, out (DeliveryAttempts, TimeSpan) known) ? known : default;
        MessageRun run = new(message, 1, attempts);
        bool waits = delivery is null || until > now || attempts.IsSuspect;
        if (key is { } hash)
        {
            ref KeyOrderState? state = ref CollectionsMarshal.GetValueRefOrAddDefault(keyStates, hash, out _);
            state ??= new KeyOrderState(KeepsFollowers());
            if (state.ActiveCount > 0 && (state.Delivery != delivery || state.HasBlocked || waits))
            {
                state.Hold(run, until);
                Held++;
                Unblock(hash, state);
                return false;
            }

            state.Activate(message);
            keyOf.Add(message, hash);
            state.Delivery = waits ? null : delivery;
        }

        if (waits)
        {
            Enqueue(run, until);
        }

        return !waits;
    }

    /// <summary>Takes the key's next message if it can join the delivery of the message just leased.</summary>
    /// <param name="upTo">The exclusive upper offset.</param>
    public bool TryFollow(Offset leased, TimeSpan now, Offset upTo, out MessageRun next)
    {
        next = default;
        if (
            !keyOf.TryGetValue(leased, out long key)
            || !keyStates[key].TryPeek(out next, out TimeSpan until)
            || until > now
            || next.First >= upTo
            || next.History.IsSuspect
            || !keyStates[key].Follows(leased, next.First)
        )
        {
            return false;
        }

        Advance(key, keyStates[key]);
        return true;
    }

    /// <summary>Marks messages as settled or deleted, which unblocks later messages with the same keys.</summary>
    public void End(Offset first, Offset end)
    {
        Keys?.Forget(first, end);
        if (end - first <= keyOf.Count)
        {
            for (Offset message = first; message < end; message = message.Next)
            {
                End(message);
            }
        }
        else
        {
            foreach (Offset message in keyOf.Keys.Where(message => message >= first && message < end).ToArray())
            {
                End(message);
            }
        }
    }

    /// <summary>Ends the backoff of some messages, wherever they wait. Takes time in proportion to all waiting messages.</summary>
    public void EndBackoffs(OffsetSet messages)
    {
        Backoffs.End(messages);
        foreach (KeyOrderState state in keyStates.Values)
        {
            state.EndBackoffs(messages);
        }

        foreach (Offset message in failedBefore.Keys.Where(message => messages.Contains(message, out _)).ToArray())
        {
            failedBefore[message] = (failedBefore[message].History, TimeSpan.Zero);
        }
    }

    /// <summary>Queues a scanned message instead of leasing it, without letting a later message of its key overtake it.</summary>
    /// <param name="known">Null for a message that is scanned for the first time.</param>
    public void Postpone(long? key, Offset message, DeliveryAttempts? known, TimeSpan now, TimeSpan until)
    {
        if (known is not null || !IsOrdered)
        {
            Wait(new MessageRun(message, 1, known ?? default), until);
            return;
        }

        (DeliveryAttempts history, TimeSpan backoffEnds) = failedBefore.GetValueOrDefault(message);
        failedBefore[message] = (history, backoffEnds > until ? backoffEnds : until);
        TryBegin(key, message, null, now, out _);
    }

    /// <summary>Discards all messages below the position, blocked or not.</summary>
    public void EndBelow(Offset position)
    {
        foreach (KeyOrderState state in keyStates.Values)
        {
            while (state.TryPeek(out MessageRun message, out _) && message.First < position)
            {
                state.Next();
                Held--;
            }
        }

        End(Offset.Zero, position);
    }

    private KeyThrottle NewThrottle() => new(message => Enqueue(message, TimeSpan.Zero));

    private void End(Offset message)
    {
        if (keyOf.Remove(message, out long key))
        {
            keyStates[key].Deactivate(message);
            Unblock(key, keyStates[key]);
        }
    }

    /// <summary>Queues a message for redelivery ahead of later messages with the same key.</summary>
    private void Return(in MessageRun message, TimeSpan until)
    {
        if (!keyOf.Remove(message.First, out long key))
        {
            Enqueue(message, until); // it has no key
            return;
        }

        KeyOrderState state = keyStates[key];
        state.Hold(message, until);
        Held++;
        HoldFollowers(state, key, message.First);
        state.Deactivate(message.First);
        Unblock(key, state);
    }

    private void HoldFollowers(KeyOrderState state, long key, Offset message)
    {
        foreach (MessageRun later in RevokeAfter(state, key, message))
        {
            keyOf.Remove(later.First);
            state.Hold(later, TimeSpan.Zero);
            state.Deactivate(later.First);
            Held++;
        }
    }

    private List<MessageRun> RevokeAfter(KeyOrderState state, long key, Offset message)
    {
        if (state.Delivery is not { } delivery || KeepsFollowers() || !deliveries.TryGetValue(delivery, out List<Lease>? parts))
        {
            return [];
        }

        List<MessageRun> back = [];
        foreach (
            Offset later in parts
                .SelectMany(OffsetsOf)
                .Where(offset => offset > message && keyOf.TryGetValue(offset, out long other) && other == key)
                .ToArray()
        )
        {
            // A consumer processes a key in order, so it has not started this message, and the delivery was no attempt.
            MessageRun run = Take(delivery, later, 1, TimeSpan.Zero).Value; // even if the lease has expired
            back.Add(run with { History = run.History.Withdrawn().Returned() });
        }

        if (back.Count > 0)
        {
            MarkRevoked(delivery);
        }

        return back;
    }

    /// <summary>Makes the key's next message available if no active message holds it back.</summary>
    private void Unblock(long key, KeyOrderState state)
    {
        if (
            state.TryPeek(out MessageRun next, out TimeSpan until)
            && (state.ActiveCount == 0 || (state.Precedes(next.First) && KeepsFollowers()))
        )
        {
            Advance(key, state);
            Enqueue(next, until);
        }
        else if (state.ActiveCount == 0)
        {
            keyStates.Remove(key);
        }
    }

    /// <summary>A restored lease can end before the scan has found an earlier message of its key that was returned.</summary>
    private bool MayOvertake(Offset message) =>
        keyOf.TryGetValue(message, out long key)
        && KeepsFollowers()
        && (keyStates[key].HasActiveBefore(message) || (Next < Offset.Min(message, restoredEnd) && MayLookFurther));

    private void Advance(long key, KeyOrderState state)
    {
        state.TryPeek(out MessageRun next, out _);
        state.Next();
        state.Activate(next.First);
        Held--;
        Invariant.Check(Held >= 0, "no negative number of messages is held back");
        keyOf.Add(next.First, key);
    }

    private static IEnumerable<Offset> OffsetsOf(Lease lease)
    {
        for (Offset offset = lease.First; offset < lease.End; offset = offset.Next)
        {
            yield return offset;
        }
    }
}
