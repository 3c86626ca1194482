using GoQueue.Core;

namespace GoQueue.Client.Producing;

/// <summary>The effect of a response on its batch.</summary>
internal enum BatchDisposition
{
    /// <summary>Stored: settle it as delivered.</summary>
    Delivered,

    /// <summary>Permanently rejected: settle the batch as failed.</summary>
    Failed,

    /// <summary>The batch stays in the window and is retried.</summary>
    Kept,

    /// <summary>The batch was already settled.</summary>
    Ignored,
}

/// <summary>
/// A partition's sent but unsettled batches in sequence order, with their producer identity (ID and epoch). Implements the client side of
/// docs/internals/rules.md I1 to I4. It uses no clock or I/O and is owned by the publish loop.
/// </summary>
/// <remarks>
/// <para>A pending retry blocks new batches until no response is outstanding. All unsettled batches are then resent in sequence order under
/// the same identity, so the broker detects any duplicates.</para>
/// <para>A batch that leaves the window unstored creates a sequence gap, and the broker rejects later batches as out of order. Those
/// batches are certainly not stored, so they may get a new identity: the epoch is bumped for this partition only and sequences restart at
/// 0. The bump also fences late copies of old batches (I2). A batch with an unknown outcome keeps its identity until it gets a definite
/// response.</para>
/// <para>If the oldest in-flight batch is out of order and the client caused no gap, the broker has lost acknowledged messages. That batch
/// fails with an error that says so.</para>
/// <para>A broker accepts any sequence from an unknown producer (I3). Only one batch is therefore in flight until an identity's first
/// acknowledgement; otherwise the second batch could be accepted after the first was rejected.</para>
/// </remarks>
internal sealed class InFlightWindow(bool isIdempotent, int limit)
{
    private readonly List<ProducerBatch> batches = new(limit);
    private ProducerIdentity identity = ProducerIdentity.None;
    private long rejectedId = -1;
    private int nextSequence;
    private bool isConfirmed;
    private bool needsNextEpoch;
    private bool hasUnknownGap;
    private bool isJoined;
    private bool hasAttemptFailed;

    /// <summary>Unsettled batches, oldest first.</summary>
    public IReadOnlyList<ProducerBatch> Batches => batches;

    /// <summary>The number of batches awaiting a response on the current connection, including abandoned ones.</summary>
    public int Outstanding { get; private set; }

    /// <summary>Whether retries are pending, which blocks new batches.</summary>
    public bool IsRecovering { get; private set; }

    /// <summary>The number of consecutive failed attempts. Batches that are in flight together count as one attempt.</summary>
    public int Failures { get; private set; }

    /// <summary>Whether an identity must be given before anything can be sent.</summary>
    public bool NeedsIdentity => isIdempotent && identity.IsNone;

    /// <summary>
    /// Whether a new batch may be sent. An overtaken batch blocks new ones: the broker remembers only the last five batches and would no
    /// longer recognize its retry.
    /// </summary>
    public bool CanSendNew =>
        !IsRecovering
        && !NeedsIdentity
        && batches.Count < CurrentLimit
        && (batches.Count == 0 ? !needsNextEpoch || identity.HasNextEpoch : !needsNextEpoch && !batches[0].IsOvertaken);

    private int CurrentLimit => isIdempotent && !isConfirmed ? 1 : limit;

    /// <summary>Whether the broker has rejected this identity or its epochs are exhausted.</summary>
    public bool HasRejected(ProducerIdentity offered) => !offered.IsNone && offered.Id == rejectedId;

    /// <summary>Takes an identity. False when there is none, or it is the one the broker rejected.</summary>
    public bool TryIdentify(ProducerIdentity offered)
    {
        if (offered.IsNone || HasRejected(offered))
        {
            return false;
        }

        identity = offered;
        StartSequence();
        return true;
    }

    /// <summary>Whether a batch has permanently failed, in which case the rest of its transaction must not be sent.</summary>
    public bool HasGap => needsNextEpoch;

    /// <summary>
    /// Assigns subsequent batches to a transaction. The broker accepts only sequence 0 as a transaction's first batch (T4), so later
    /// batches need not wait for its acknowledgement.
    /// </summary>
    public void Join(ProducerIdentity transaction)
    {
        if (identity != transaction)
        {
            Invariant.Check(batches.Count == 0, "a transaction begins when everything of the one before is settled", 0, batches.Count);
            identity = transaction;
            StartSequence();
            isConfirmed = true;
            isJoined = true;
            IsRecovering = false;
        }
    }

    /// <summary>Resets the failure count, which applied to the previous leader.</summary>
    public void LeaderChanged() => Failures = 0;

    /// <summary>After a long silence the broker may have forgotten the producer (I3).</summary>
    public void ForgetConfirmation() => isConfirmed = false;

    /// <summary>Stamps a new batch and adds it to the window.</summary>
    public void Send(ProducerBatch batch)
    {
        Invariant.Check(CanSendNew, "a batch enters a window that has room");
        if (needsNextEpoch)
        {
            RaiseEpoch();
        }

        StampNext(batch);
        batches.Add(batch);
        MarkSent(batch);
    }

    /// <summary>Applies the response to an outstanding batch.</summary>
    public BatchDisposition HandleResponse(ProducerBatch batch, ErrorCode code)
    {
        Outstanding--;
        batch.IsOutstanding = false;
        if (batch.IsAbandoned)
        {
            return BatchDisposition.Ignored;
        }

        if (code == ErrorCode.None || (code == ErrorCode.DuplicateSequence && !batch.IsOvertaken))
        {
            return Accept(batch);
        }

        bool concernsIdentity =
            isIdempotent && code is ErrorCode.OutOfOrderSequence or ErrorCode.InvalidProducerEpoch or ErrorCode.UnknownProducer;
        if (concernsIdentity)
        {
            return RefuseIdentity(batch, code);
        }

        if (!ErrorCodes.IsRetriable(code) && code is not (ErrorCode.UnknownTopic or ErrorCode.UnknownPartition))
        {
            return code != ErrorCode.PreconditionFailed ? RefuseAttempt(batch)
                : isJoined && batches[0] == batch ? Displace()
                : Refuse(batch);
        }

        batch.MayBeStored |= ErrorCodes.IsOutcomeUnknown(code);
        return KeepForRetry();
    }

    /// <summary>The connection is gone: every outstanding batch may or may not be stored.</summary>
    public void Disconnected()
    {
        Outstanding = 0;
        foreach (ProducerBatch batch in batches)
        {
            if (batch.IsOutstanding)
            {
                batch.IsOutstanding = false;
                batch.MayBeStored = true;
                IsRecovering = true;
            }
        }
    }

    /// <summary>Removes an abandoned batch in any state. The caller settles it.</summary>
    public void Abandon(ProducerBatch batch)
    {
        bool isUnknown = batch.IsOutstanding || batch.MayBeStored;
        batch.IsAbandoned = batch.IsOutstanding;
        int index = batches.IndexOf(batch);
        batches.RemoveAt(index);
        needsNextEpoch |= isIdempotent;
        hasUnknownGap |= isUnknown && !batch.IsRestampable;
        if (!isUnknown)
        {
            MakeRestampable(index);
        }
    }

    /// <summary>
    /// Collects the batches to resend, in order. Call this when no response is outstanding. Batches after a gap wait until the earlier
    /// outcomes are known, and are then all restamped.
    /// </summary>
    public void Recover(List<ProducerBatch> resend)
    {
        Invariant.Check(Outstanding == 0, "nothing is sent again while answers are awaited", 0, Outstanding);
        hasAttemptFailed = false;
        if (isIdempotent && batches.Count > 0 && batches[0].IsRestampable)
        {
            if (!identity.HasNextEpoch && !isJoined)
            {
                RejectIdentity();
            }

            if (NeedsIdentity)
            {
                return;
            }

            if (needsNextEpoch)
            {
                RaiseEpoch();
            }

            batches.ForEach(StampNext);
        }

        foreach (ProducerBatch batch in batches)
        {
            if (batch.IsRestampable || Outstanding >= CurrentLimit)
            {
                break;
            }

            MarkSent(batch);
            resend.Add(batch);
        }

        IsRecovering = batches.Exists(batch => !batch.IsOutstanding);
        if (batches.Count == 0 && needsNextEpoch && !identity.HasNextEpoch)
        {
            RejectIdentity();
        }
    }

    private BatchDisposition Accept(ProducerBatch batch)
    {
        int index = batches.IndexOf(batch);
        for (int i = 0; isIdempotent && i < index; i++)
        {
            // A later batch was accepted. If this earlier batch was in fact stored, it is among the last five and a retry returns its
            // offset. If it was rejected and the broker had forgotten the producer (I3), a retry would be dropped as an old duplicate. It
            // then gets a new identity, which sacrifices order but not the message.
            ProducerBatch earlier = batches[i];
            earlier.IsOvertaken = true;
            if (!earlier.MayBeStored && !earlier.IsOutstanding)
            {
                earlier.IsRestampable = true;
                needsNextEpoch = true;
            }
        }

        batches.RemoveAt(index);
        isConfirmed = true;
        Failures = 0;
        hasUnknownGap &= index > 0;
        return BatchDisposition.Delivered;
    }

    private BatchDisposition RefuseIdentity(ProducerBatch batch, ErrorCode code)
    {
        bool isOurGap = hasUnknownGap || batch.IsRestampable || batches[0] != batch;
        if (code == ErrorCode.OutOfOrderSequence && isOurGap)
        {
            batch.IsRestampable |= needsNextEpoch; // otherwise the retry of an earlier batch fills the gap
            return KeepForRetry();
        }

        if (code != ErrorCode.OutOfOrderSequence && identity.Id != rejectedId)
        {
            RejectIdentity();
        }

        return Refuse(batch);
    }

    /// <summary>
    /// Fails a batch whose rejection does not cover earlier attempts. If one of those may be stored, so may later batches, which therefore
    /// keep their sequences.
    /// </summary>
    private BatchDisposition RefuseAttempt(ProducerBatch batch)
    {
        Abandon(batch);
        return BatchDisposition.Failed;
    }

    private BatchDisposition Refuse(ProducerBatch batch)
    {
        int index = batches.IndexOf(batch);
        batches.RemoveAt(index);
        if (isIdempotent)
        {
            needsNextEpoch = true;
            MakeRestampable(index);
        }

        return BatchDisposition.Failed;
    }

    /// <summary>
    /// Removes the first batch, whose keys have moved to new partitions. A transaction cannot bump its epoch, so the later batches are
    /// renumbered to close the gap. A late copy of one cannot be mistaken for another batch: it carries the old partition count and is
    /// rejected.
    /// </summary>
    private BatchDisposition Displace()
    {
        nextSequence = batches[0].Sequence;
        batches.RemoveAt(0);
        MakeRestampable(0);
        IsRecovering = batches.Count > 0;
        return BatchDisposition.Failed;
    }

    private BatchDisposition KeepForRetry()
    {
        Failures += hasAttemptFailed ? 0 : 1;
        hasAttemptFailed = true;
        IsRecovering = true;
        return BatchDisposition.Kept;
    }

    private void MakeRestampable(int from)
    {
        for (int i = from; isIdempotent && i < batches.Count; i++)
        {
            batches[i].IsRestampable = true;
            IsRecovering |= !batches[i].IsOutstanding;
        }
    }

    private void RejectIdentity()
    {
        rejectedId = identity.Id;
        identity = ProducerIdentity.None;
    }

    private void RaiseEpoch()
    {
        identity = identity.NextEpoch;
        StartSequence();
    }

    private void StartSequence()
    {
        nextSequence = 0;
        isConfirmed = false;
        needsNextEpoch = false;
        hasUnknownGap = false;
    }

    private void StampNext(ProducerBatch batch)
    {
        batch.Stamp(identity, isIdempotent ? nextSequence : -1);
        nextSequence = (nextSequence + batch.Count) & int.MaxValue; // after 2^31-1 comes 0 (I1)
    }

    private void MarkSent(ProducerBatch batch)
    {
        batch.IsOutstanding = true;
        batch.Attempts++;
        Outstanding++;
    }
}
