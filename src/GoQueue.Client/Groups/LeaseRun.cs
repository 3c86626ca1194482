using GoQueue.Contracts.V1;

namespace GoQueue.Client.Groups;

/// <summary>
/// Consecutive messages leased together. Bitmaps track which are unsettled, delivered to the application, and explicitly extended.
/// Thread-safe.
/// </summary>
internal sealed class LeaseRun
{
    /// <summary>The expiry time of a lease without a timeout.</summary>
    public const long Never = long.MaxValue;

    private readonly LeaseBook book;
    private readonly Lease lease;
    private readonly ulong[] open;
    private readonly ulong[] handedOut;
    private readonly ulong[] extended;
    private ulong[]? lost; // allocated on first use
    private ulong[]? revoked; // allocated on first use
    private ulong[]? cancelled; // allocated on first use
    private int left = 1; // the initial 1 keeps the run registered while it is being filled
    private long expiresAt;
    private long checkedAt;

    /// <param name="now">Ticks of the client's clock.</param>
    /// <param name="expiresAt">The expiry time in ticks of the client's clock, or <see cref="Never"/>.</param>
    public LeaseRun(LeaseBook book, HeldPartition partition, SettleBatcher batcher, string topicId, Lease lease, long now, long expiresAt)
    {
        this.book = book;
        this.lease = lease;
        this.expiresAt = expiresAt;
        Partition = partition;
        Batcher = batcher;
        TopicId = topicId;
        ReceivedAt = checkedAt = now;
        open = new ulong[(lease.Count + 63) / 64];
        handedOut = new ulong[open.Length];
        extended = new ulong[open.Length];
        Sequence = book.NextSequence();
        book.Add(this);
        if (lease.Attempt > 1)
        {
            partition.Commits.Returned(First);
        }
    }

    public ProgressReports Progress => book.Progress;

    public HeldPartition Partition { get; }

    public SettleBatcher Batcher { get; }

    public string TopicId { get; }

    /// <summary>Null unless the group keeps the order of keys.</summary>
    public ReturnedKeys? Returned { get; init; }

    /// <summary>The number of the poll that returned the run.</summary>
    public long Poll { get; init; }

    /// <summary>Orders the runs of a consumer by their arrival.</summary>
    public long Sequence { get; }

    public long First => lease.FirstOffset;

    public long End => lease.FirstOffset + lease.Count;

    public int Attempt => lease.Attempt;

    public bool IsLastAttempt => lease.LastAttempt;

    public long ReceivedAt { get; }

    /// <summary>When the lease expires unless it is renewed.</summary>
    public long ExpiresAt => Interlocked.Read(ref expiresAt);

    /// <summary>When the consumer last asked the broker whether jobs of this run are cancelled.</summary>
    public long CheckedAt
    {
        get => Interlocked.Read(ref checkedAt);
        set => Interlocked.Exchange(ref checkedAt, value);
    }

    public bool IsOpen(long offset) => (Volatile.Read(ref open[(int)(offset - First) >> 6]) & BitOf(offset)) != 0;

    public bool IsHandedOut(long offset) => IsSet(handedOut, offset);

    /// <summary>Whether the message was taken away before the user had settled it.</summary>
    public bool IsLost(long offset) => IsSet(Volatile.Read(ref lost), offset);

    /// <summary>Whether the broker has rejected a renewal of the message's lease, or the lease has run out without a renewal.</summary>
    /// <param name="now">Ticks of the client's clock.</param>
    public bool HasEnded(long offset, long now) =>
        IsSet(Volatile.Read(ref revoked), offset) || (ExpiresAt <= now && !IsSet(extended, offset));

    /// <summary>
    /// Records that the broker no longer knows these leases. The messages stay open, so that settling them reports the error.
    /// </summary>
    public void Revoke(long first, int count)
    {
        ulong[] bits = LazyInitializer.EnsureInitialized(ref revoked, () => new ulong[open.Length]);
        for (long offset = first; offset < first + count; offset++)
        {
            Interlocked.Or(ref bits[(int)(offset - First) >> 6], BitOf(offset));
        }
    }

    /// <summary>Records the jobs that the broker has reported as cancelled. They stay open and renewed until they are settled.</summary>
    public void Cancel(IEnumerable<long> offsets)
    {
        ulong[] bits = LazyInitializer.EnsureInitialized(ref cancelled, () => new ulong[open.Length]);
        foreach (long offset in offsets.Where(one => one >= First && one < End))
        {
            Interlocked.Or(ref bits[(int)(offset - First) >> 6], BitOf(offset));
        }
    }

    public bool IsCancelled(long offset) => IsSet(Volatile.Read(ref cancelled), offset);

    /// <summary>Marks a message as received. Returns false for a duplicate.</summary>
    public bool TryOpen(long offset)
    {
        if ((Interlocked.Or(ref open[(int)(offset - First) >> 6], BitOf(offset)) & BitOf(offset)) != 0)
        {
            return false;
        }

        Interlocked.Increment(ref left);
        return true;
    }

    /// <summary>Signals that all messages of the run have been received.</summary>
    public void Filled() => CountDown();

    /// <summary>Marks a message as delivered to the application. Returns false if it was cancelled or released, or its lease was lost.</summary>
    public bool TryHandOut(long offset, long now)
    {
        if (IsCancelled(offset))
        {
            Settle(offset, SettlementOperation.Ack);
            return false;
        }

        Interlocked.Or(ref handedOut[(int)(offset - First) >> 6], BitOf(offset));

        // Check after setting the bit. Revocation sets its flag and then reads the bits, so at least one side sees the other.
        if (!Partition.IsRevoked && !HasEnded(offset, now))
        {
            return IsOpen(offset);
        }

        Settle(offset, SettlementOperation.GiveBackUnstarted);
        return false;
    }

    /// <summary>Reverts <see cref="TryHandOut"/>.</summary>
    public void TakeBack(long offset)
    {
        Interlocked.And(ref handedOut[(int)(offset - First) >> 6], ~BitOf(offset));
        if (Partition.IsRevoked)
        {
            Settle(offset, SettlementOperation.GiveBackUnstarted);
        }
    }

    /// <summary>Whether the user has messages that are not settled.</summary>
    public bool HasUnsettledDeliveries()
    {
        for (int i = 0; i < open.Length; i++)
        {
            if ((Volatile.Read(ref open[i]) & Volatile.Read(ref handedOut[i])) != 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Queues a settlement. Returns null if the message was already settled.</summary>
    public SettleBatch? Settle(long offset, in SettlementOperation operation) =>
        TryClose(offset) ? Batcher.Add(operation, this, offset, 1) : null;

    /// <summary>Marks a message as settled without notifying the broker. Returns false if it already was.</summary>
    public bool TryClose(long offset)
    {
        if ((Interlocked.And(ref open[(int)(offset - First) >> 6], ~BitOf(offset)) & BitOf(offset)) == 0)
        {
            return false;
        }

        CountDown();
        return true;
    }

    /// <summary>Like <see cref="TryClose"/>, but also marks the message as lost.</summary>
    public bool TryTakeAway(long offset)
    {
        if (!IsOpen(offset))
        {
            return false;
        }

        if (lost is null)
        {
            Interlocked.CompareExchange(ref lost, new ulong[open.Length], null);
        }

        Interlocked.Or(ref lost[(int)(offset - First) >> 6], BitOf(offset)); // Set before closing, so that a reader also sees the reason.
        if (TryClose(offset))
        {
            return true;
        }

        Interlocked.And(ref lost[(int)(offset - First) >> 6], ~BitOf(offset)); // the application settled it first
        return false;
    }

    /// <summary>Releases the unsettled messages.</summary>
    /// <param name="alsoInHands">Whether to include messages already delivered to the application.</param>
    public void GiveBack(bool alsoInHands)
    {
        for (long i = 0; i < End - First; i++)
        {
            long offset = Returned is null ? First + i : End - 1 - i;
            bool isInHands = IsSet(handedOut, offset);
            if ((alsoInHands || !isInHands) && TryTakeAway(offset))
            {
                Batcher.Add(isInHands ? SettlementOperation.GiveBack : SettlementOperation.GiveBackUnstarted, this, offset, 1);
            }
        }
    }

    /// <summary>Renews the leases of the unsettled messages.</summary>
    public SettleBatch Renew(TimeSpan visibility) => Batcher.Add(SettlementOperation.Renew(visibility), this, First, lease.Count);

    /// <summary>Extends one message's lease and excludes it from automatic renewal.</summary>
    public void Extend(long offset, TimeSpan visibility, string? progress = null)
    {
        Interlocked.Or(ref extended[(int)(offset - First) >> 6], BitOf(offset));
        Batcher.Add(SettlementOperation.Extend(visibility) with { Progress = progress }, this, offset, 1);
    }

    /// <summary>Returns the ranges within a part of this run that need renewal.</summary>
    public IEnumerable<LeasePart> OpenParts(LeasePart within)
    {
        long end = within.First + within.Count;
        for (long first = within.First; first < end; first++)
        {
            int count = 0;
            while (first + count < end && NeedsRenewal(first + count))
            {
                count++;
            }

            if (count > 0)
            {
                yield return within with
                {
                    First = first,
                    Count = count,
                };
                first += count;
            }
        }
    }

    public void Renewed(long until) => Interlocked.Exchange(ref expiresAt, until);

    /// <summary>Builds the protocol lease that identifies part of this run.</summary>
    public Lease PartOf(long first, int count) =>
        new()
        {
            FirstOffset = first,
            Count = count,
            Delivery = lease.Delivery,
            Attempt = lease.Attempt,
        };

    private bool IsSet(ulong[]? bits, long offset) =>
        bits is not null && (Volatile.Read(ref bits[(int)(offset - First) >> 6]) & BitOf(offset)) != 0;

    private bool NeedsRenewal(long offset) => IsOpen(offset) && !IsSet(extended, offset) && !IsSet(Volatile.Read(ref revoked), offset);

    private ulong BitOf(long offset) => 1UL << (int)((offset - First) & 63);

    private void CountDown()
    {
        if (Interlocked.Decrement(ref left) == 0)
        {
            book.Remove(this);
        }

        if (Partition.IsRevoked)
        {
            Partition.Settled.Set();
        }
    }
}
