using System.Runtime.InteropServices;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Producers;
using GoQueue.Replication;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Publishing: the door, and the group commit inside a turn.</summary>
internal sealed partial class PartitionLoop
{
    /// <summary>The batches of the group being written, repeats included, and the buffers of those that are new.</summary>
    private readonly List<PublishOperation> ordered = [];
    private readonly List<SharedBuffer> group = [];
    private volatile bool diskWasFull; // as leader or follower; a follower tells its leader
    private string? tooFewReplicas; // R10, for the group that is being written; null when there are enough

    /// <summary>Takes over one reference of the batch. Answers at once when it refuses: then nothing was done.</summary>
    /// <param name="registeredIn">The leadership in which its transaction was registered with the coordinator; null for a batch outside of transactions.</param>
    /// <param name="since">As of <see cref="PublishRequest"/>.</param>
    /// <param name="knownPartitions">The same.</param>
    public ValueTask<PublishReceipt> Publish(SharedBuffer batch, Acks acks, LeaderEpoch? registeredIn = null, short since = -1, int knownPartitions = 0)
    {
        Error? bad = ValidateAndConvert(ref batch, registeredIn is null ? RecordBatchKinds.Data : RecordBatchKinds.Transactional, out BatchIds? ids) ?? (options.Memory.HasRoom() ? (Error?)null : MemoryBudget.Refusal)
            ?? (acks == Acks.None ? WhyMisplaced(knownPartitions) : null); // others are told in their turn
        if (bad is { } error)
        {
            batch.Release();
            ids?.Dispose();
            metrics.PublishRefused(error.Code);
            return new(new PublishReceipt(error, Offset.None, UnixMillis.None, 0, Flushed: false));
        }

        PublishOperation operation = PublishOperation.Rent(batch, acks, registeredIn, ids);
        TraceReceived(operation);
        operation.Since = since;
        operation.KnownPartitions = acks == Acks.None ? 0 : knownPartitions;
        ValueTask<PublishReceipt> answer = acks == Acks.None ? new(new PublishReceipt(default, Offset.None, UnixMillis.None, 0, Flushed: false)) : operation.Answer();
        Enqueue(operation, mayLinger: registeredIn is not null && Lingering.Pays(fold.Transactions.OpenCount, isMachineBusy));
        return answer;
    }

    /// <summary>
    /// Appends state records that this leader has decided, and answers when they are committed. Takes over one reference of the batch. Refused when another leadership
    /// has begun since, this node's next one included: what they were decided on may not hold any more.
    /// </summary>
    public ValueTask<PublishReceipt> AppendStateAsync(SharedBuffer batch, LeaderEpoch decidedIn) => AppendStateAsync(batch, decidedIn, null);

    /// <summary>As the other, of records that have messages.</summary>
    /// <param name="ids">Of the messages: repeats are left out, and named in the receipt. Taken over.</param>
    /// <param name="knownPartitions">As of a <see cref="PublishRequest"/>.</param>
    public ValueTask<PublishReceipt> AppendStateAsync(SharedBuffer batch, LeaderEpoch decidedIn, BatchIds? ids, int knownPartitions = 0)
    {
        PublishOperation operation = PublishOperation.Rent(batch, Acks.All, decidedIn, ids);
        operation.KnownPartitions = knownPartitions;
        ValueTask<PublishReceipt> answer = operation.Answer();
        Enqueue(operation);
        return answer;
    }

    /// <summary>As <see cref="AppendStateAsync(SharedBuffer, LeaderEpoch)"/>, of several that one turn takes.</summary>
    public ValueTask<PublishReceipt>[] AppendStates(IReadOnlyList<SharedBuffer> batches, LeaderEpoch decidedIn)
    {
        PublishOperation[] operations = [.. batches.Select(batch => PublishOperation.Rent(batch, Acks.All, decidedIn))];
        ValueTask<PublishReceipt>[] answers = [.. operations.Select(static operation => operation.Answer())];
        door.EnterTogether(() => Array.ForEach(operations, operation => Enqueue(operation)));
        return answers;
    }

    private void Enqueue(PublishOperation operation, bool mayLinger = false)
    {
        Error refused = Refusal is { Code: not ErrorCode.None } closed ? closed : Status.WhyNotLeading;
        if (refused.Code == ErrorCode.None)
        {
            refused = door.Enter(operation, options, mayLinger);
        }

        if (refused.Code != ErrorCode.None)
        {
            metrics.PublishRefused(refused.Code);
            operation.Complete(new PublishReceipt(refused, Offset.None, UnixMillis.None, 0, Flushed: false));
        }
    }

    /// <summary>Validates the batch, and replaces it with a converted copy if a TTL header has a unit.</summary>
    private Error? ValidateAndConvert(ref SharedBuffer batch, RecordBatchKinds accepted, out BatchIds? ids)
    {
        Error? error = Validate(batch.Span, accepted, out ids);
        if (error != TtlHeader.NeedsConversion || TtlHeader.ConvertToMillis(batch.Span, Topic.MaxMessageBytes) is not { } converted)
        {
            return error;
        }

        batch.Release();
        batch = converted;
        return null;
    }

    /// <summary>
    /// Everything a later reader relies on is checked here, on the caller's thread: the frame, the CRC, and every record, compressed ones while
    /// inflating under a cap. A batch that passed once never stops a reader at its offset.
    /// </summary>
    private Error? Validate(ReadOnlySpan<byte> batch, RecordBatchKinds accepted, out BatchIds? ids)
    {
        ids = null;
        TopicSettings topic = Topic;
        if (RecordBatchValidator.Validate(batch, topic.MaxMessageBytes, accepted) is { } bad)
        {
            return bad;
        }

        ids = new RecordBatchHeader(batch).HasMessageIds ? new BatchIds() : null;
        bool isAnyTimeFine = topic.TimestampDifferenceMillis < 0 || topic.TimestampType == TimestampType.Append;
        return RecordBatchValidator.ValidateRecords(batch, RecordReadLimits.Default, isAnyTimeFine ? UnixMillis.None : UnixMillis.From(time), topic.TimestampDifferenceMillis, ids);
    }

    private void RunPublishes()
    {
        if (takenNext < taken.Count && (failed || Status.Role != ReplicaRole.Leader))
        {
            RefuseTaken(); // the leadership ended behind the door, or in this turn; or they came through it in the turn that failed
        }

        HoldEarly();
        while (takenNext < taken.Count && !failed)
        {
            MarkIds(taken[takenNext]);
            CommitGroup();
        }
    }

    private void RefuseTaken()
    {
        Error why = failed ? Refusal : Status.WhyNotLeading;
        for (; takenNext < taken.Count; takenNext++)
        {
            metrics.PublishRefused(why.Code);
            taken[takenNext].Complete(new PublishReceipt(why, Offset.None, UnixMillis.None, 0, Flushed: false));
        }
    }

    /// <summary>Orders, writes, flushes and answers one group of what was taken.</summary>
    private void CommitGroup()
    {
        StateMark mark = fold.State.Mark();
        Offset end = partitionLog.EndOffset;
        long bytes = 0;
        int records = 0;
        group.Clear();
        tooFewReplicas = Cell.WhyTooFewReplicas(Now);
        LeaderEpoch epoch = Status.Epoch;
        int first = takenNext;
        hasTransactionIds = false;
        while (takenNext < taken.Count && bytes < options.MaxGroupBytes && (takenNext == first || (!IsIdMarkDue(taken[takenNext]) && !MustBeginGroup(taken[takenNext]))))
        {
            PublishOperation operation = taken[takenNext++];
            if (Decide(operation, epoch, ref end))
            {
                group.Add(operation.Batch);
                bytes += operation.Batch.Length;
                records += new RecordBatchHeader(operation.Batch.Span).RecordCount;
            }
        }

        if (group.Count > 0)
        {
            if (!TryAppend(mark))
            {
                return;
            }

            metrics.Appended(group.Count, records, bytes);
        }

        FinishGroup();
    }

    /// <summary>Appends batches of this leader's own that nobody waits for, as a group apart. Inside a turn, before its publishes. Takes them over.</summary>
    private void CommitApart(params IReadOnlyList<SharedBuffer> batches)
    {
        StateMark mark = fold.State.Mark();
        Offset end = partitionLog.EndOffset;
        group.Clear();
        foreach (SharedBuffer batch in batches)
        {
            if (Decide(PublishOperation.Rent(batch, Acks.None), Status.Epoch, ref end))
            {
                group.Add(batch);
            }
        }

        if (group.Count > 0 && TryAppend(mark))
        {
            FinishGroup();
        }
    }

    /// <summary>The group is in the log: folds what could not run ahead, flushes and answers.</summary>
    private void FinishGroup()
    {
        foreach (PublishOperation operation in ordered)
        {
            if (operation.IsNew)
            {
                fold.State.ApplyAppended(operation.Batch.Span);
                NoteMessages(new RecordBatchHeader(operation.Batch.Span));
            }
        }

        fold.KeepPending();
        TraceGroup();
        CarryOut(Cell.Appended(partitionLog.EndOffset, ordered, Now));
        Listeners.Appended();
        BecomeDurable();
        ScheduleWorkBeside();
    }

    /// <summary>
    /// True when the batch is to be written, stamped with its offset. A repeat waits for the first attempt to be committed and gets its
    /// answer (I1); a refusal is answered here.
    /// </summary>
    private bool Decide(PublishOperation operation, LeaderEpoch epoch, ref Offset end)
    {
        if (operation.DecidedIn != LeaderEpoch.None && operation.DecidedIn != epoch)
        {
            operation.Complete(PublishReceipt.Refused(ErrorCode.NotLeader,
                $"partition {Partition} is at leader epoch {epoch}, but the request was prepared in epoch {operation.DecidedIn}"));
            return false;
        }

        if (operation.Acks == Acks.All && tooFewReplicas is not null)
        {
            // R10, before the append: nothing was written.
            metrics.PublishRefused(ErrorCode.NotEnoughReplicas);
            operation.Complete(PublishReceipt.Refused(ErrorCode.NotEnoughReplicas, tooFewReplicas));
            return false;
        }

        ProducerDecision decision = fold.State.Decide(new RecordBatchHeader(operation.Batch.Span), operation.Since);
        switch (decision.Verdict)
        {
            case ProducerVerdict.Accept:
                if (WhyMisplaced(operation.KnownPartitions) is { } misplaced) // after the look for a repeat: what was stored before stays where it is
                {
                    RefuseUnlessRepeated(operation, misplaced);
                    return false;
                }

                if (!TakeIds(operation, end))
                {
                    return false;
                }

                Span<byte> batch = operation.Batch.Span;
                RecordBatchHeader header = new(batch);
                if (Topic.TimestampType == TimestampType.Append && !header.IsControl)
                {
                    RecordBatchHeader.StampAppendTime(batch, UnixMillis.From(time)); // here, because a batch that is refused may be offered to another leader as it came
                }

                RecordBatchHeader.Stamp(batch, end, epoch);
                fold.State.ApplyAhead(header);
                operation.Receipt = new PublishReceipt(default, end, header.MaxTimestamp, 0, Topic.FlushMode == TopicFlushMode.Flush) { Repeats = TakeRepeats(end, header.MaxTimestamp) };
                end = header.NextOffset;
                operation.WaitsFor = end;
                operation.IsNew = true;
                ordered.Add(operation);
                return true;

            case ProducerVerdict.Duplicate:
                metrics.DuplicateRecognised();
                operation.Receipt = new PublishReceipt(default, decision.BaseOffset, decision.Timestamp, 0, Topic.FlushMode == TopicFlushMode.Flush) { Repeats = RepeatsOf(operation, decision.BaseOffset) };
                operation.WaitsFor = decision.LastOffset.Next;
                ordered.Add(operation);
                return false;

            default:
                RefuseOnceProved(operation, decision.Error);
                return false;
        }
    }

    /// <summary>
    /// A leader that was deposed and does not know it remembers less of a producer than the one that took over: its refusal would be final and false (T11). So it is
    /// given only once the metadata quorum has confirmed this leadership; else the producer is sent to look for the leader, and nothing was written here (ADR 0013).
    /// </summary>
    private void RefuseOnceProved(PublishOperation operation, Error error)
    {
        if (!replication.Proofs.AreNeeded)
        {
            Refuse(error);
            return;
        }

        LeaderEpoch epoch = Status.Epoch;
        replication.Proofs.Ask(Partition, epoch, proved => Refuse(proved ? error : LeadershipProofs.NotProved(Partition, epoch)));

        void Refuse(Error why)
        {
            metrics.PublishRefused(why.Code);
            operation.Complete(new PublishReceipt(why, Offset.None, UnixMillis.None, 0, Flushed: false));
        }
    }

    /// <summary>
    /// Writes the group. What a full disk did not take is taken back and refused as if it had never come: a group that crossed into a new
    /// segment may be written up to there. False when nothing of the group is left to flush and answer.
    /// </summary>
    private bool TryAppend(StateMark mark)
    {
        try
        {
            partitionLog.PieceBytes = writing?.Note(options.Tenant) ?? int.MaxValue;
            partitionLog.Append(CollectionsMarshal.AsSpan(group), UnixMillis.From(time));
            HasRoom();

            return true;
        }
        catch (DiskFullException full)
        {
            HasNoRoom(full);
            fold.State.RollbackTo(mark);
            KeepWhatIsWritten(PublishReceipt.Refused(full.Code, full.Message));
            return ordered.Count > 0;
        }
    }

    private void KeepWhatIsWritten(in PublishReceipt refused)
    {
        int kept = 0;
        for (int i = 0; i < ordered.Count; i++)
        {
            PublishOperation operation = ordered[i];
            if (operation.WaitsFor > partitionLog.EndOffset)
            {
                metrics.PublishRefused(refused.Error.Code);
                operation.Complete(refused);
                continue;
            }

            ordered[kept++] = operation;
            if (operation.IsNew)
            {
                fold.State.ApplyAhead(new RecordBatchHeader(operation.Batch.Span));
            }
        }

        ordered.RemoveRange(kept, ordered.Count - kept);
    }

    /// <summary>Flushes as the topic says, moves the high watermark, wakes readers and answers.</summary>
    private void BecomeDurable()
    {
        if (options.Replica.Has(DeliberateBugs.AckBeforeFlush))
        {
            CarryOut(Cell.BecameDurable(partitionLog.EndOffset, Now));
        }

        if (Topic.FlushMode == TopicFlushMode.Flush && partitionLog.FlushedOffset < partitionLog.EndOffset)
        {
            long started = time.GetTimestamp();
            partitionLog.Flush();
            metrics.Flushed(time.GetElapsedTime(started));
        }
        else if (Topic.FlushMode == TopicFlushMode.Interval)
        {
            FlushLater();
        }

        steps?.Flushed(partitionLog.EndOffset);
        CarryOut(Cell.BecameDurable(DurableEnd(), Now));
        fold.State.Transactions.Committed(Status.HighWatermark);
        fold.SaveWhenDue(Status.HighWatermark);
    }

    /// <summary>What this replica holds as its topic's flush mode demands.</summary>
    private Offset DurableEnd() => Topic.FlushMode == TopicFlushMode.Flush ? Offset.Max(partitionLog.FlushedOffset, Status.DurableEnd) : partitionLog.EndOffset;
}
