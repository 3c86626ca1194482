using System.Runtime.InteropServices;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <content>
/// Per-key ordering (Q15). At most one delivery holds messages of a key; later messages wait until those are settled. Returning a message
/// also revokes the consumer's later messages of that key, so that it is processed first.
/// </content>
internal sealed partial class GroupLeases
{
    /// <summary>Maximum messages blocked by earlier ones with the same key. The scan pauses at this limit.</summary>
    public const int MaxHeld = 100_000;

    private readonly Dictionary<uint, KeyTurn> turns = []; // by key hash; a collision only causes needless waiting
    private readonly Dictionary<Offset, uint> keyOf = []; // key hashes of active messages
    private readonly Dictionary<Offset, (History History, TimeSpan Until)> failedBefore = [];

    /// <summary>Whether the group keeps the order of each key.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>Messages that wait for an earlier one of their key.</summary>
    public int Held { get; private set; }

    public bool MayLookFurther => Held < MaxHeld;

    /// <summary>Restores the failure history from a previous leader, for use when the scan reaches these messages.</summary>
    public void Recall(in MessageRun run, TimeSpan until)
    {
        for (int i = 0; i < run.Count; i++)
        {
            failedBefore[run.First + i] = (run.History, until);
        }
    }

    /// <summary>
    /// Returns true if a scanned message can join the delivery now. Otherwise queues it until its key is free or its backoff ends.
    /// </summary>
    /// <param name="key">Hash of the key; null without one.</param>
    public bool TryBegin(uint? key, Offset message, long delivery, TimeSpan now, out History history)
    {
        (history, TimeSpan until) = failedBefore.Remove(message, out (History, TimeSpan) known) ? known : default;
        MessageRun run = new(message, 1, history);
        if (key is { } hash)
        {
            ref KeyTurn? turn = ref CollectionsMarshal.GetValueRefOrAddDefault(turns, hash, out _);
            turn ??= new KeyTurn();
            if (turn.AtWork > 0 && (turn.Delivery != delivery || turn.HasBehind || until > now))
            {
                turn.Hold(run, until);
                Held++;
                return false;
            }

            turn.AtWork++;
            keyOf.Add(message, hash);
            turn.Delivery = until > now ? null : delivery;
        }

        if (until > now)
        {
            Enqueue(run, until);
        }

        return until <= now;
    }

    /// <summary>Takes the key's next message if it can join the delivery of the message just leased.</summary>
    /// <param name="upTo">The exclusive upper offset.</param>
    public bool TryFollow(Offset leased, TimeSpan now, Offset upTo, out MessageRun next)
    {
        next = default;
        if (!keyOf.TryGetValue(leased, out uint key) || !turns[key].TryPeek(out next, out TimeSpan until) || until > now || next.First >= upTo)
        {
            return false;
        }

        Advance(key, turns[key]);
        return true;
    }

    /// <summary>Marks messages as settled or deleted, which unblocks later messages with the same keys.</summary>
    public void End(Offset first, Offset end)
    {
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

    /// <summary>Discards all messages below the position, blocked or not.</summary>
    public void EndBelow(Offset position)
    {
        foreach (KeyTurn turn in turns.Values)
        {
            while (turn.TryPeek(out MessageRun message, out _) && message.First < position)
            {
                turn.Next();
                Held--;
            }
        }

        End(Offset.Zero, position);
    }

    private void End(Offset message)
    {
        if (keyOf.Remove(message, out uint key))
        {
            Finish(key);
        }
    }

    /// <summary>Queues a message for redelivery ahead of later messages with the same key.</summary>
    private void Return(in MessageRun message, TimeSpan until)
    {
        if (!keyOf.Remove(message.First, out uint key))
        {
            Enqueue(message, until); // it has no key
            return;
        }

        KeyTurn turn = turns[key];
        turn.Hold(message, until);
        Held++;
        foreach (MessageRun later in TakeBackBehind(turn, key, message.First))
        {
            keyOf.Remove(later.First);
            turn.Hold(later, TimeSpan.Zero);
            turn.AtWork--;
            Held++;
        }

        Finish(key);
    }

    private List<MessageRun> TakeBackBehind(KeyTurn turn, uint key, Offset message)
    {
        if (turn.Delivery is not { } delivery || !deliveries.TryGetValue(delivery, out List<Lease>? parts))
        {
            return [];
        }

        List<MessageRun> back = [];
        foreach (Offset later in parts.SelectMany(OffsetsOf).Where(offset => offset > message && keyOf.TryGetValue(offset, out uint other) && other == key).ToArray())
        {
            back.Add(Take(delivery, later, 1, TimeSpan.Zero).Value); // even if the lease has expired
        }

        if (back.Count > 0)
        {
            End(delivery, parts, isTakenBack: true);
        }

        return back;
    }

    /// <summary>Decrements the key's active count. At zero, its next message becomes available.</summary>
    private void Finish(uint key)
    {
        KeyTurn turn = turns[key];
        if (--turn.AtWork > 0)
        {
            return;
        }

        turn.Delivery = null;
        if (turn.TryPeek(out MessageRun next, out TimeSpan until))
        {
            Advance(key, turn);
            Enqueue(next, until);
        }
        else
        {
            turns.Remove(key);
        }
    }

    private void Advance(uint key, KeyTurn turn)
    {
        turn.TryPeek(out MessageRun next, out _);
        turn.Next();
        turn.AtWork++;
        Held--;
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
