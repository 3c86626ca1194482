using System.Runtime.InteropServices;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Producers;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// The leader's write path on the partition loop: checks the dequeued batches against the state, assigns offsets and appends them in groups.
/// </summary>
internal sealed class GroupCommit(
    PartitionLoop loop,
    PartitionLog partitionLog,
    PartitionFold fold,
    PartitionInbox inbox,
    PartitionDisk disk,
    LeaderRetention retention,
    SplitGate split,
    PublishTracer tracer,
    PartitionBackgroundWork background,
    LogFlusher flusher,
    BrokerReplication replication,
    BrokerEnvironment environment
)
{
    /// <summary>The operations of the current group commit, including duplicates, and the buffers of the new batches.</summary>
    private readonly List<PublishOperation> ordered = [];
    private readonly List<SharedBuffer> group = [];
    private List<PublishOperation> taken = [];
    private int takenNext; // earlier entries of `taken` are sequenced or completed
    private long endOfMessages;
    private (LeaderEpoch Epoch, OffsetRange Offsets) replaced = (LeaderEpoch.None, default); // all their records have been appended
    private string? tooFewReplicas; // R10 error for the current group; null if there are enough replicas

    public MessageDeduplicator Deduplicator =>
        field ??= new MessageDeduplicator(loop, partitionLog, fold, ordered, new(replication.Metadata, environment.Peers), environment);

    /// <summary>On the leader, only state records follow this offset. Thread-safe.</summary>
    public Offset EndOfMessages
    {
        get => new(Interlocked.Read(ref endOfMessages));
        set => Interlocked.Exchange(ref endOfMessages, value.Value);
    }

    /// <inheritdoc cref="Metadata.Backups.ClusterRole.WriteRejection"/>
    public Error? Frozen => replication.Metadata.Image.Role.WriteRejection;

    /// <summary>Dequeues the waiting publishes and, atomically with them, the commands.</summary>
    public void BeginTurn(ref List<Action> commands) => inbox.Take(ref taken, ref commands);

    public void CountReplaced(int runs) => environment.Metrics.Groups.JobsReplaced(runs);

    public void EndTurn()
    {
        Invariant.Check(takenNext == taken.Count, "every batch taken into a turn is ordered or answered", taken.Count, takenNext);
        taken.Clear();
        takenNext = 0;
    }

    public void RunPublishes()
    {
        if (takenNext < taken.Count && (loop.HasFailed || loop.Status.NotLeaderError.Code != ErrorCode.None))
        {
            // Leadership ended or began to move after they were queued, or they arrived during the turn that failed.
            RejectTaken(loop.HasFailed ? loop.CloseError : loop.Status.NotLeaderError);
        }

        split.HoldEarly(taken, takenNext);
        if (takenNext < taken.Count && Frozen is { } frozen)
        {
            RejectTaken(frozen);
        }

        while (takenNext < taken.Count && !loop.HasFailed)
        {
            MarkHistory();
            MarkIds(taken[takenNext]);
            CommitGroup();
            ShrinkStateIfDue();
        }
    }

    /// <summary>Makes all replicas move entries to a file, or merge old ranges, if they exceed this partition's share of the memory.</summary>
    public void ShrinkStateIfDue()
    {
        if (loop.Memory.IsSealDue && loop.Status.Role == ReplicaRole.Leader && !loop.HasFailed)
        {
            CommitInternalBatches(fold.State.WriteSeal(UnixMillis.From(environment.Time)));
        }

        if (loop.Memory.IsMergeDue && loop.Status.Role == ReplicaRole.Leader && !loop.HasFailed)
        {
            CommitInternalBatches(fold.State.WriteMerge(UnixMillis.From(environment.Time)));
        }
    }

    /// <summary>
    /// Appends internal batches as a separate group, with no response. Runs in a turn before its publishes. Takes ownership of the batches.
    /// </summary>
    public void CommitInternalBatches(params IReadOnlyList<SharedBuffer> batches)
    {
        if (TryAppendInternal(batches))
        {
            FinishGroup();
        }
    }

    /// <summary>
    /// Makes messages visible and removes them from the schedule, atomically per batch. Fails if any entry up to the last message has
    /// changed since the schedule was read. Takes ownership of the batches. Errors: NotLeader, PreconditionFailed (reread the schedule),
    /// NotEnoughReplicas, DiskFull, StorageFailure.
    /// </summary>
    /// <returns>The log end offset after the write.</returns>
    public async Task<Result<Offset>> DeliverAsync(IReadOnlyList<SharedBuffer> batches, PendingKey last, LeaderEpoch decidedIn)
    {
        Result<Offset> outcome = new Error(ErrorCode.StorageFailure, $"partition {loop.Partition} has stopped");
        bool isTaken = false;
        await inbox.PostAsync(() =>
        {
            if (CheckDeliverable(last, decidedIn, batches.Sum(static batch => batch.Length)) is { Code: not ErrorCode.None } error)
            {
                outcome = error;
                return;
            }

            isTaken = true;
            MarkHistory();
            CommitInternalBatches(batches);
            outcome =
                fold.State.Schedule.Delivered >= last
                    ? partitionLog.EndOffset
                    : new Error(ErrorCode.DiskFull, $"not enough disk space for partition {loop.Partition}");
        });
        foreach (SharedBuffer batch in isTaken ? [] : batches)
        {
            batch.Release();
        }

        return outcome;
    }

    /// <summary>After a failure, reports an unknown outcome for the batches that were being written.</summary>
    public void AbandonGroup(Error reason)
    {
        PublishReceipt unknown = PublishReceipt.Refused(ErrorCode.OutcomeUnknown, reason.Detail);
        foreach (PublishOperation operation in ordered)
        {
            operation.Complete(unknown);
        }

        ordered.Clear();
    }

    /// <summary>After a failure, rejects the batches that were not started.</summary>
    public void RejectRemaining(Error reason)
    {
        split.RejectEarly(reason);
        PublishReceipt refused = new(reason, Offset.None, UnixMillis.None, 0, Flushed: false);
        for (; takenNext < taken.Count; takenNext++)
        {
            taken[takenNext].Complete(refused);
        }
    }

    private bool TryAppendInternal(params IReadOnlyList<SharedBuffer> batches)
    {
        StateMark mark = fold.State.Mark();
        Offset end = partitionLog.EndOffset;
        group.Clear();
        foreach (SharedBuffer batch in batches)
        {
            if (Decide(PublishOperation.Rent(batch, Acks.None), loop.Status.Epoch, ref end))
            {
                group.Add(batch);
            }
        }

        return group.Count > 0 && TryAppend(mark, group.Sum(static batch => (long)batch.Length));
    }

    private Error? CheckSpace(PublishOperation operation) =>
        operation.HasMessages ? disk.Admit(operation.Batch.Length, loop.Synchronized) ?? loop.Memory.Admit(operation) : null;

    private void RejectTaken(Error reason)
    {
        for (; takenNext < taken.Count; takenNext++)
        {
            taken[takenNext].Complete(new PublishReceipt(reason, Offset.None, UnixMillis.None, 0, Flushed: false));
        }
    }

    /// <summary>Sequences, writes, flushes and acknowledges one group of dequeued batches.</summary>
    private void CommitGroup()
    {
        StateMark mark = fold.State.Mark();
        Offset end = partitionLog.EndOffset;
        long bytes = 0;
        group.Clear();
        tooFewReplicas = loop.Synchronized.CheckEnoughReplicas(loop.Now);
        LeaderEpoch epoch = loop.Status.Epoch;
        int first = takenNext;
        Deduplicator.BeginGroup();
        while (
            takenNext < taken.Count
            && bytes < loop.Options.MaxGroupBytes
            && (takenNext == first || (!Deduplicator.IsIdMarkDue(taken[takenNext]) && !Deduplicator.MustBeginGroup(taken[takenNext])))
        )
        {
            PublishOperation operation = taken[takenNext++];
            if (Decide(operation, epoch, ref end))
            {
                group.Add(operation.Batch);
                bytes += operation.Batch.Length;
            }
        }

        if (group.Count > 0)
        {
            if (!TryAppend(mark, bytes))
            {
                return;
            }

            environment.Metrics.Appended(bytes);
        }

        FinishGroup();
    }

    /// <summary>After the append, applies the remaining state changes, flushes and acknowledges.</summary>
    private void FinishGroup()
    {
        ApplyGroup();
        if (ordered.Exists(static operation => operation.Ids?.Replacing is not null))
        {
            ReplaceRuns();
        }

        tracer.TraceGroup(ordered);
        loop.ApplyEffects(loop.Synchronized.Appended(partitionLog.EndOffset, ordered, loop.Now));
        loop.Listeners.Appended();
        flusher.BecomeDurable();
        background.Schedule();
    }

    private void ApplyGroup()
    {
        foreach (PublishOperation operation in ordered)
        {
            if (operation.IsNew)
            {
                fold.State.ApplyAppended(operation.Batch.Span);
                RecordMessages(operation);
            }
        }

        fold.KeepPending();
    }

    /// <summary>Ends the runs that the group's messages replace. The records follow the messages, and share their flush and their commit.</summary>
    private void ReplaceRuns()
    {
        PublishOperation[] appended = [.. ordered];
        PublishOperation[] replacing = Array.FindAll(appended, static operation => operation.Ids?.Replacing is not null);
        Offset start = appended
            .Where(static one => one.IsNew)
            .Select(static one => one.Receipt.BaseOffset)
            .FirstOrDefault(partitionLog.EndOffset);
        OffsetRange complete = replaced.Epoch == loop.Status.Epoch ? replaced.Offsets : new(start, start);
        Result<Result<bool>> result;
        ordered.Clear();
        try
        {
            result = new JobHistoryReader(loop, fold.State, UnixMillis.From(environment.Time)).Run(history =>
            {
                RunReplacement replacement = new(history);
                foreach (
                    (IdHash id, int count) in replacing
                        .SelectMany(static one => one.Ids!.Replacing!, static (one, i) => one.Ids!.Hashes[i])
                        .CountBy(static id => id)
                )
                {
                    replacement.SelectSuperseded(id, count, complete);
                }

                return replacement.Store(records =>
                {
                    TryAppendInternal(records);
                    ApplyGroup();
                });
            });
        }
        finally
        {
            ordered.InsertRange(0, appended);
        }

        Error error = result.IsOk ? result.Value.Error : result.Error;
        replaced = (error.Code == ErrorCode.None ? loop.Status.Epoch : LeaderEpoch.None, complete with { End = partitionLog.EndOffset });
        foreach (PublishOperation operation in replacing)
        {
            operation.WaitsFor = partitionLog.EndOffset;
            if (error.Code != ErrorCode.None)
            {
                operation.Receipt = operation.Receipt with
                {
                    Error = new(ErrorCode.OutcomeUnknown, $"the job is stored, but has not replaced the waiting run: {error.Detail}"),
                };
            }
        }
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
                    $"partition {loop.Partition} is at leader epoch {epoch}, but the request was prepared in epoch {operation.DecidedIn}"
                )
            );
            return false;
        }

        if (operation.Acks == Acks.All && tooFewReplicas is not null)
        {
            // R10, before the append: nothing was written.
            operation.Complete(PublishReceipt.Refused(ErrorCode.NotEnoughReplicas, tooFewReplicas));
            return false;
        }

        ProducerDecision decision = fold.State.Decide(new RecordBatchHeader(operation.Batch.Span), operation.Since);
        switch (decision.Verdict)
        {
            case ProducerVerdict.Accept:
                // Checked after the duplicate check: a stored batch stays here and needs no space.
                if ((split.CheckRouting(operation.KnownPartitions) ?? CheckSpace(operation)) is { } rejection)
                {
                    Deduplicator.RejectUnlessDuplicate(operation, rejection);
                    return false;
                }

                if (loop.Topic.KeepUnsettled && retention.Capacity.Check(loop, operation.Batch.Span) is { } full)
                {
                    RejectIfStillLeader(operation, full);
                    return false;
                }

                if (!Deduplicator.TakeIds(operation, end))
                {
                    return false;
                }

                Span<byte> batch = operation.Batch.Span;
                RecordBatchHeader header = new(batch);
                if (loop.Topic.TimestampType == TimestampType.Append && !header.IsControl)
                {
                    // Stamp only accepted batches, because a rejected one may be resent unchanged to another leader.
                    RecordBatchHeader.StampAppendTime(batch, UnixMillis.From(environment.Time));
                }

                RecordBatchHeader.Stamp(batch, end, epoch);
                fold.State.ApplyAhead(header);
                operation.Receipt = new PublishReceipt(default, end, header.MaxTimestamp, 0, loop.Topic.FlushMode == TopicFlushMode.Flush)
                {
                    Duplicates = Deduplicator.TakeDuplicates(end, header.MaxTimestamp),
                };
                end = header.NextOffset;
                operation.WaitsFor = end;
                operation.IsNew = true;
                ordered.Add(operation);
                return true;

            case ProducerVerdict.Duplicate:
                environment.Metrics.DuplicateRecognised();
                operation.Receipt = new PublishReceipt(
                    default,
                    decision.BaseOffset,
                    decision.Timestamp,
                    0,
                    loop.Topic.FlushMode == TopicFlushMode.Flush
                )
                {
                    Duplicates = Deduplicator.DuplicatesOf(operation, decision.BaseOffset),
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

        LeaderEpoch epoch = loop.Status.Epoch;
        replication.Proofs.Confirm(loop.Partition, epoch, proved =>
            Refuse(proved ? error : LeadershipProofs.NotProved(loop.Partition, epoch))
        );

        void Refuse(Error reason)
        {
            operation.Complete(new PublishReceipt(reason, Offset.None, UnixMillis.None, 0, Flushed: false));
        }
    }

    /// <summary>
    /// Writes the group. If the disk is full, rolls back and rejects the unwritten batches; those before a segment roll may have been
    /// written. Returns false if nothing remains to flush and acknowledge.
    /// </summary>
    private bool TryAppend(StateMark mark, long bytes)
    {
        try
        {
            partitionLog.PieceBytes = environment.Writing?.RecordWrite(loop.Options.Tenant) ?? int.MaxValue;
            UnixMillis now = environment.TakeAppendTime();
            flusher.BeforeAppend(bytes, now);
            partitionLog.Append(CollectionsMarshal.AsSpan(group), now);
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

    /// <summary>Turns the job history on or off before the first write under a changed setting.</summary>
    private void MarkHistory()
    {
        if (fold.State.Jobs.IsOn != (loop.Topic.JobHistoryMillis > 0))
        {
            CommitInternalBatches(JobHistoryPart.WriteMark(UnixMillis.From(environment.Time), !fold.State.Jobs.IsOn));
        }
    }

    /// <summary>Appends a deduplication mark, if one is due, before the group that starts with this batch.</summary>
    private void MarkIds(PublishOperation next)
    {
        if (Deduplicator.IsIdMarkDue(next))
        {
            CommitInternalBatches(fold.State.MessageIds.WriteMark(UnixMillis.From(environment.Time), loop.Topic.DeduplicationWindowMillis));
        }
    }

    /// <summary>Records the end of the latest data batch. Call before the batch can commit, so that no waiter misses it.</summary>
    private void RecordMessages(PublishOperation operation)
    {
        RecordBatchHeader appended = new(operation.Batch.Span);
        if (!appended.IsControl)
        {
            Interlocked.Exchange(ref endOfMessages, appended.NextOffset.Value);
            loop.Memory.Appends.Add(operation.Batch.Span, operation.HasTtl);
            environment.Metrics.Published(loop.Partition.Topic, appended.RecordCount, operation.Batch.Length);
        }
    }

    private Error CheckDeliverable(PendingKey last, LeaderEpoch decidedIn, long bytes) =>
        loop.HasEnded ? new Error(ErrorCode.StorageFailure, $"partition {loop.Partition} has stopped")
        : loop.Status.LeadingEpoch != decidedIn
            ? new Error(ErrorCode.NotLeader, $"this node is no longer the leader of partition {loop.Partition} in epoch {decidedIn}")
        : loop.CheckWritable() is { } unwritable ? new Error(ErrorCode.NotEnoughReplicas, unwritable)
        : fold.State.Transactions.FirstHeld <= last || fold.State.Schedule.LowestChange <= last
            ? new Error(ErrorCode.PreconditionFailed, $"the delayed messages of partition {loop.Partition} have changed")
        : disk.Admit(bytes, loop.Synchronized) ?? default;
}
