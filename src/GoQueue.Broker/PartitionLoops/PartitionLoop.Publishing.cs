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

/// <summary>Publishing: admission to the queue, and group commit on the partition loop.</summary>
internal sealed partial class PartitionLoop
{
    /// <summary>The operations of the current group commit, including duplicates, and the buffers of the new batches.</summary>
    private readonly List<PublishOperation> ordered = [];
    private readonly List<SharedBuffer> group = [];
    private readonly PartitionDisk disk;
    private string? tooFewReplicas; // R10 error for the current group; null if there are enough replicas

    /// <summary>
    /// Validates and queues a batch, taking ownership of one reference. A batch rejected here fails immediately and has no effect.
    /// </summary>
    /// <param name="registeredIn">
    /// The leader epoch in which the transaction was registered with the coordinator; null for a non-transactional batch.
    /// </param>
    /// <param name="since">See <see cref="PublishRequest"/>.</param>
    /// <param name="knownPartitions">Partition count the sender used to route the batch; 0 skips the check.</param>
    public ValueTask<PublishReceipt> Publish(
        SharedBuffer batch,
        Acks acks,
        LeaderEpoch? registeredIn = null,
        short since = -1,
        int knownPartitions = 0,
        bool isRepublished = false,
        Dictionary<IdHash, DeduplicatedMessage>? moved = null
    )
    {
        Error? bad = new PublishValidation(Topic, time, registeredIn is not null, isRepublished).Apply(ref batch, out BatchIds? ids)
            ?? (options.Memory.HasRoom() ? (Error?)null : MemoryBudget.Refusal)
            ?? (acks == Acks.None ? CheckRouting(knownPartitions) : null); // other acks levels are checked on the partition loop
        if (bad is { } error)
        {
            batch.Release();
            ids?.Dispose();
            metrics.PublishRejected(error.Code);
            return new(new PublishReceipt(error, Offset.None, UnixMillis.None, 0, Flushed: false));
        }

        PublishOperation operation = PublishOperation.Rent(batch, acks, registeredIn, ids).Timed(metrics.Monitoring.PublishLatency, time);
        TraceReceived(operation);
        operation.Since = since;
        operation.HasMessages = true;
        operation.Moved = moved;
        operation.KnownPartitions = acks == Acks.None ? 0 : knownPartitions;
        ValueTask<PublishReceipt> response =
            acks == Acks.None ? new(new PublishReceipt(default, Offset.None, UnixMillis.None, 0, Flushed: false)) : operation.AsValueTask();
        Enqueue(operation, mayLinger: registeredIn is not null && Lingering.IsWorthwhile(fold.Transactions.OpenCount, isMachineBusy));
        return response;
    }

    /// <summary>
    /// Appends state records and completes on commit. Takes ownership of one batch reference. Fails if the leader epoch has changed, even
    /// if this node leads again, because the records may be based on stale state.
    /// </summary>
    public ValueTask<PublishReceipt> AppendStateAsync(SharedBuffer batch, LeaderEpoch decidedIn) =>
        SubmitAsync(PublishOperation.Rent(batch, Acks.All, decidedIn));

    /// <summary>Appends state records that contain messages, and completes on commit.</summary>
    /// <param name="ids">The message ids; ownership is transferred. Duplicates are omitted and listed in the receipt.</param>
    /// <param name="knownPartitions">See <see cref="PublishRequest"/>.</param>
    public ValueTask<PublishReceipt> AppendStateAsync(
        SharedBuffer batch,
        LeaderEpoch decidedIn,
        BatchIds? ids,
        int knownPartitions = 0,
        Dictionary<IdHash, DeduplicatedMessage>? moved = null
    )
    {
        PublishOperation operation = PublishOperation.Rent(batch, Acks.All, decidedIn, ids);
        operation.KnownPartitions = knownPartitions;
        operation.HasMessages = true;
        operation.Moved = moved;
        return SubmitAsync(operation);
    }

    private ValueTask<PublishReceipt> SubmitAsync(PublishOperation operation)
    {
        ValueTask<PublishReceipt> response = operation.AsValueTask();
        Enqueue(operation);
        return response;
    }

    /// <summary>Like <see cref="AppendStateAsync(SharedBuffer, LeaderEpoch)"/>, for several batches processed in one turn.</summary>
    public ValueTask<PublishReceipt>[] AppendStates(IReadOnlyList<SharedBuffer> batches, LeaderEpoch decidedIn)
    {
        PublishOperation[] operations = [.. batches.Select(batch => PublishOperation.Rent(batch, Acks.All, decidedIn))];
        ValueTask<PublishReceipt>[] responses = [.. operations.Select(static operation => operation.AsValueTask())];
        inbox.EnterTogether(() => Array.ForEach(operations, operation => Enqueue(operation)));
        return responses;
    }

    private void Enqueue(PublishOperation operation, bool mayLinger = false)
    {
        Error error = CloseError is { Code: not ErrorCode.None } closed ? closed : Status.NotLeaderError;
        if (error.Code == ErrorCode.None)
        {
            error = inbox.Enter(operation, options, mayLinger);
        }

        if (error.Code != ErrorCode.None)
        {
            metrics.PublishRejected(error.Code);
            operation.Complete(new PublishReceipt(error, Offset.None, UnixMillis.None, 0, Flushed: false));
        }
    }

    private Error? CheckDisk(PublishOperation operation) => operation.HasMessages ? disk.Admit(operation.Batch.Length, Synchronized) : null;

    private void RunPublishes()
    {
        if (takenNext < taken.Count && (failed || Status.Role != ReplicaRole.Leader))
        {
            RejectTaken(); // leadership ended after they were queued, or they arrived during the turn that failed
        }

        HoldEarly();
        while (takenNext < taken.Count && !failed)
        {
            MarkIds(taken[takenNext]);
            CommitGroup();
        }
    }

    private void RejectTaken()
    {
        Error reason = failed ? CloseError : Status.NotLeaderError;
        for (; takenNext < taken.Count; takenNext++)
        {
            metrics.PublishRejected(reason.Code);
            taken[takenNext].Complete(new PublishReceipt(reason, Offset.None, UnixMillis.None, 0, Flushed: false));
        }
    }

    /// <summary>Sequences, writes, flushes and acknowledges one group of dequeued batches.</summary>
    private void CommitGroup()
    {
        StateMark mark = fold.State.Mark();
        Offset end = partitionLog.EndOffset;
        long bytes = 0;
        int records = 0;
        group.Clear();
        tooFewReplicas = Synchronized.CheckEnoughReplicas(Now);
        LeaderEpoch epoch = Status.Epoch;
        int first = takenNext;
        hasTransactionIds = false;
        while (
            takenNext < taken.Count
            && bytes < options.MaxGroupBytes
            && (takenNext == first || (!IsIdMarkDue(taken[takenNext]) && !MustBeginGroup(taken[takenNext])))
        )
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

    /// <summary>
    /// Appends internal batches as a separate group, with no response. Runs in a turn before its publishes. Takes ownership of the batches.
    /// </summary>
    private void CommitInternalBatches(params IReadOnlyList<SharedBuffer> batches)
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

    /// <summary>After the append, applies the remaining state changes, flushes and acknowledges.</summary>
    private void FinishGroup()
    {
        foreach (PublishOperation operation in ordered)
        {
            if (operation.IsNew)
            {
                fold.State.ApplyAppended(operation.Batch.Span);
                UpdateEndOfMessages(new RecordBatchHeader(operation.Batch.Span));
            }
        }

        fold.KeepPending();
        TraceGroup();
        ApplyEffects(Synchronized.Appended(partitionLog.EndOffset, ordered, Now));
        Listeners.Appended();
        BecomeDurable();
        ScheduleBackgroundWork();
    }

    /// <summary>
    /// Assigns the batch's offset and returns true if it is to be written. A duplicate waits for the original to commit and gets the
    /// original's response (I1). A rejected batch is completed here.
    /// </summary>
    private bool Decide(PublishOperation operation, LeaderEpoch epoch, ref Offset end)
    {
        if (operation.DecidedIn != LeaderEpoch.None && operation.DecidedIn != epoch)
        {
            operation.Complete(
                PublishReceipt.Refused(
                    ErrorCode.NotLeader,
                    $"partition {Partition} is at leader epoch {epoch}, but the request was prepared in epoch {operation.DecidedIn}"
                )
            );
            return false;
        }

        if (operation.Acks == Acks.All && tooFewReplicas is not null)
        {
            // R10, before the append: nothing was written.
            metrics.PublishRejected(ErrorCode.NotEnoughReplicas);
            operation.Complete(PublishReceipt.Refused(ErrorCode.NotEnoughReplicas, tooFewReplicas));
            return false;
        }

        ProducerDecision decision = fold.State.Decide(new RecordBatchHeader(operation.Batch.Span), operation.Since);
        switch (decision.Verdict)
        {
            case ProducerVerdict.Accept:
                // Checked after the duplicate check: a stored batch stays here and needs no space.
                if ((CheckRouting(operation.KnownPartitions) ?? CheckDisk(operation)) is { } rejection)
                {
                    RejectUnlessDuplicate(operation, rejection);
                    return false;
                }

                if (Topic.KeepUnsettled && retention.CheckCapacity(options, Status, operation.Batch.Span) is { } full)
                {
                    RejectIfStillLeader(operation, full);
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
                    // Stamp only accepted batches, because a rejected one may be resent unchanged to another leader.
                    RecordBatchHeader.StampAppendTime(batch, UnixMillis.From(time));
                }

                RecordBatchHeader.Stamp(batch, end, epoch);
                fold.State.ApplyAhead(header);
                operation.Receipt = new PublishReceipt(default, end, header.MaxTimestamp, 0, Topic.FlushMode == TopicFlushMode.Flush)
                {
                    Duplicates = TakeDuplicates(end, header.MaxTimestamp),
                };
                end = header.NextOffset;
                operation.WaitsFor = end;
                operation.IsNew = true;
                ordered.Add(operation);
                return true;

            case ProducerVerdict.Duplicate:
                metrics.DuplicateRecognised();
                operation.Receipt = new PublishReceipt(
                    default,
                    decision.BaseOffset,
                    decision.Timestamp,
                    0,
                    Topic.FlushMode == TopicFlushMode.Flush
                )
                {
                    Duplicates = DuplicatesOf(operation, decision.BaseOffset),
                };
                operation.WaitsFor = decision.LastOffset.Next;
                ordered.Add(operation);
                return false;

            default:
                RejectIfStillLeader(operation, decision.Error);
                return false;
        }
    }

    /// <summary>
    /// Rejects a batch only after the metadata quorum confirms leadership. A stale leader has outdated producer state, so its rejection
    /// could be both wrong and final (T11). Without confirmation, nothing is written and the producer must look up the leader (ADR 0013).
    /// </summary>
    private void RejectIfStillLeader(PublishOperation operation, Error error)
    {
        if (!replication.Proofs.AreNeeded)
        {
            Refuse(error);
            return;
        }

        LeaderEpoch epoch = Status.Epoch;
        replication.Proofs.Confirm(Partition, epoch, proved => Refuse(proved ? error : LeadershipProofs.NotProved(Partition, epoch)));

        void Refuse(Error reason)
        {
            metrics.PublishRejected(reason.Code);
            operation.Complete(new PublishReceipt(reason, Offset.None, UnixMillis.None, 0, Flushed: false));
        }
    }

    /// <summary>
    /// Writes the group. If the disk is full, rolls back and rejects the unwritten batches; those before a segment roll may have been
    /// written. Returns false if nothing remains to flush and acknowledge.
    /// </summary>
    private bool TryAppend(StateMark mark)
    {
        try
        {
            partitionLog.PieceBytes = writing?.RecordWrite(options.Tenant) ?? int.MaxValue;
            partitionLog.Append(CollectionsMarshal.AsSpan(group), UnixMillis.From(time));
            disk.Written();

            return true;
        }
        catch (DiskFullException full)
        {
            disk.WriteFailed(full);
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
                metrics.PublishRejected(refused.Error.Code);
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

    /// <summary>
    /// Flushes according to the topic's flush mode, advances the high watermark, wakes readers and acknowledges publishes.
    /// </summary>
    private void BecomeDurable()
    {
        if (options.Replica.Has(DeliberateBugs.AckBeforeFlush))
        {
            ApplyEffects(Synchronized.BecameDurable(partitionLog.EndOffset, Now));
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

        uncommittedTraces?.Flushed(partitionLog.EndOffset);
        ApplyEffects(Synchronized.BecameDurable(DurableEnd(), Now));
        fold.State.Transactions.Committed(Status.HighWatermark);
        fold.SaveWhenDue(Status.HighWatermark);
    }

    /// <summary>Returns the end of the data that satisfies the topic's flush mode.</summary>
    private Offset DurableEnd() =>
        Topic.FlushMode == TopicFlushMode.Flush ? Offset.Max(partitionLog.FlushedOffset, Status.DurableEnd) : partitionLog.EndOffset;
}
