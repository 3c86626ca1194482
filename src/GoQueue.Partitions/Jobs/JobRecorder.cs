using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions.Jobs;

/// <summary>
/// Derives the entries of the job history from the batches and from the records of the other parts. Only the first settlement of a job is
/// recorded, so an outcome never changes. Use it only while the history is on.
/// </summary>
internal sealed class JobRecorder(PartitionState state)
{
    private readonly ArrayBufferWriter<byte> scratch = new();

    private JobHistoryPart History => state.Jobs;

    /// <summary>Indexes a batch of messages. Call before the other parts apply it.</summary>
    public void Index(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (header.RecordCount <= header.LastOffsetDelta)
        {
            History.EndOfGaps = header.NextOffset;
        }

        bool isDue = DeliveredMessages.TryRead(header, out PendingKey last);
        Index(batch, null, mayBeRun: isDue || header.IsTransactional); // a redrive is a transaction
        foreach ((GroupId group, GroupCursor cursor) in state.Cursors.Purging)
        {
            if (isDue && cursor.Purge!.Covers(new Offset(last.Second)))
            {
                bool isCancelled = cursor.Purge.Skipped.Contains(last.Second);
                JobEnd end = new(header.BaseOffset, header.NextOffset, JobEndKind.Cancelled);
                end = isCancelled ? end : end with { Kind = JobEndKind.Skipped, Error = JobEnd.Purged };
                RecordNew(group, cursor, end, isCancelled ? UnixMillis.None : header.MaxTimestamp);
            }
        }
    }

    /// <summary>Lets a part apply its record, and records the effect. Returns false if the record is malformed.</summary>
    public bool TryApply(IStatePart part, in StateRecord record)
    {
        FieldReader from = new(record.Value);
        GroupId group = part is CursorPart ? new GroupId(from.ReadGuid()) : default;
        state.Cursors.TryGet(group, out GroupCursor? before);
        bool wasOpen = state.Transactions.TryGet(record.Producer, out OpenTransaction transaction) && !transaction.First.IsNone;
        if (!part.TryApply(record))
        {
            return false;
        }

        if (before is not null)
        {
            RecordSettlements(record, ref from, group, before);
        }
        else if (record.Type == ControlRecordKey.AbortMarker && wasOpen && !state.Transactions.TryGet(record.Producer, out _))
        {
            History.Put(JobKeys.Abort(record.Producer, record.Offset), new IdEntry(0, transaction.First, record.Time).Encode(scratch));
        }
        else
        {
            RecordDelay(record, ref from);
        }

        return true;
    }

    private void RecordSettlements(in StateRecord record, ref FieldReader from, GroupId group, GroupCursor before)
    {
        IEnumerable<JobEnd> ends = record.Type switch
        {
            StateRecordTypes.MessagesSettled => CursorRecords.ReadEnds(ref from),
            StateRecordTypes.CursorCommitted =>
            [
                new(before.Start, new Offset(from.ReadNumber()), JobEndKind.Skipped) { Error = JobEnd.Purged },
            ],
            _ => [],
        };
        foreach (JobEnd end in ends)
        {
            RecordNew(group, before, end, record.Time);
        }

        foreach (long id in record.Type == StateRecordTypes.DelayedSkipped ? DelayedPurge.ReadIds(ref from) : [])
        {
            CancelDelay(OpenGeneration(group, before), new Offset(id), record.Time, successor: 0);
        }
    }

    private void RecordDelay(in StateRecord record, ref FieldReader from)
    {
        // A lookup must also find the message between the response to a commit and its marker.
        bool isNew = (record.Type == StateRecordTypes.Enlisted ? from.ReadInt16() : record.Type) == StateRecordTypes.MessageScheduled;
        bool isChange = record.Type is StateRecordTypes.MessageMoved or StateRecordTypes.MessageCancelled;
        if (!isNew && !isChange)
        {
            return;
        }

        Offset id = isNew ? record.Offset : new Offset(new PendingKey(from.ReadInt64(), from.ReadInt64()).Second);
        if (record.Type != StateRecordTypes.MessageCancelled)
        {
            long dueAt = Math.Max(from.ReadNumber(), Math.Max(record.Time.Value, state.Schedule.Delivered.First + 1));
            History.HasDelays = true;
            Index(from.ReadBlob(int.MaxValue), (id, new UnixMillis(dueAt)), mayBeRun: true);
        }
        else if (state.Schedule.HadEffect(record.Offset))
        {
            from.ReadInt64(); // the hash of the schedule key
            from.ReadInt32(); // the rewind count
            CancelDelay((JobKeys.AllGroups, JobKeys.AllGroups), id, record.Time, from.IsAtEnd ? 0 : MoveReplaced(ref from));
        }
    }

    /// <summary>Takes a replaced delayed message out of the entries that each publish of its id reads. Returns its successor.</summary>
    private long MoveReplaced(ref FieldReader from)
    {
        long successor = from.ReadInt64();
        long low = from.ReadInt64();
        ReadOnlySpan<byte> value = from.ReadRest();
        IdEntry entry = IdEntry.Read(value, UnixMillis.None);
        History.Entries.Remove(JobKeys.DelayedId(new IdHash(entry.Check, low), entry.DueAt, entry.Offset), isPutOnce: true);
        History.Put(JobKeys.Run(low, entry.Offset), value.ToArray());
        if (entry is { Token: not 0, Replaces: false })
        {
            History.Put(JobKeys.Run(entry.Token, entry.Offset), value.ToArray());
        }

        return successor;
    }

    private void Index(ReadOnlySpan<byte> batch, (Offset Id, UnixMillis DueAt)? delay, bool mayBeRun)
    {
        using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
        long target = delay is null && TargetedBatch.GroupOf(batch) is { } group ? IdEntry.HashOfGroup(group) : 0;
        foreach (Record record in records)
        {
            bool expires = delay is null & RecordTtl.TryGet(record, out long ttl);
            IdEntry entry = new(0, delay?.Id ?? record.Offset, record.Timestamp)
            {
                Token = UniqueJob.TokenOf(record),
                ExpiresAt = expires ? Math.Max(0, record.Timestamp.Value + ttl) : 0,
                Target = target,
                Transaction = delay is null && records.Header.IsTransactional ? records.Header.ProducerId : ProducerId.None,
            };
            if (RecordId.TryGet(record, out ReadOnlySpan<byte> id))
            {
                IdHash hash = IdHash.Of(id);

                // Only a batch that was checked for duplicates can start a run.
                if (entry.Token != 0 && (mayBeRun || records.Header.HasMessageIds) && UniqueJob.Replaces(record))
                {
                    entry = entry with { Check = hash.High, Replaces = delay is not null || !mayBeRun };
                    History.Put(
                        JobKeys.Run(entry.Token, entry.Offset),
                        entry.DelayedUntil(delay?.DueAt ?? UnixMillis.None).Encode(scratch)
                    );
                }

                Put(hash, entry);
            }

            if (mayBeRun && DelayHeaders.ScheduleOf(record) is { IsEmpty: false } schedule)
            {
                Put(JobKeys.IdOfSchedule(schedule), entry);
            }
        }

        void Put(IdHash id, IdEntry entry) =>
            History.Put(
                delay is { } known ? JobKeys.DelayedId(id, known.DueAt, known.Id) : JobKeys.Id(id, entry.Offset),
                (entry with { Check = id.High }).Encode(scratch)
            );
    }

    /// <summary>Records the jobs that the cursor has not settled, each with its last failure.</summary>
    private void RecordNew(GroupId group, GroupCursor before, JobEnd end, UnixMillis now)
    {
        for (Offset first = before.SkipSettled(end.First), next; first < end.End; first = before.SkipSettled(next))
        {
            next = Offset.Min(end.End, before.NextBoundary(first));
            if (state.Cursors.HasNoMessages(first, next))
            {
                continue;
            }

            FailedMessages? failure = before.FailureOf(first);
            JobEnd jobs = end with
            {
                First = first,
                End = next,
                Attempts = end.Attempts > 0 ? end.Attempts : (failure?.Failures ?? 0) & ~FailedMessages.RejectionFlag,
                Error = end.Error ?? failure?.Error,
            };
            (long list, long generation) = OpenGeneration(group, before);
            EndEntry entry = new(jobs, now, History.NextStamp(now), generation, IsDelayed: false);
            byte[] whole = entry.Encode(scratch);

            // An outcome lasts as long as its message, so only the listed entry has the text of a result.
            byte[] outcome = end.Result is null ? whole : (entry with { Jobs = jobs with { Result = string.Empty } }).Encode(scratch);
            History.Put(JobKeys.Outcome(generation, new Offset(next.Value - 1)), outcome);

            // After the outcome, so that the horizon of this entry's file covers the job's offset.
            if (end.Kind is JobEndKind.Acknowledged or JobEndKind.Cancelled && !now.IsNone)
            {
                History.Put(JobKeys.Listed(list, end.Kind, entry.Stamp), whole);
            }
        }
    }

    private void CancelDelay((long List, long Generation) owner, Offset id, UnixMillis now, long successor)
    {
        JobEnd end = successor == 0 ? new(id, id.Next, JobEndKind.Cancelled) : JobEnd.OfReplaced(id, successor);
        EndEntry entry = new(end, now, History.NextStamp(now), owner.Generation, IsDelayed: true);
        byte[] value = entry.Encode(scratch);
        History.Put(JobKeys.Listed(owner.List, JobEndKind.Cancelled, entry.Stamp), value);
        History.Put(JobKeys.CancelledDelay(id, entry.Stamp), value);
    }

    private (long List, long Generation) OpenGeneration(GroupId group, GroupCursor before)
    {
        ImmutableArray<JobGeneration> all = state.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor.Generations : [];
        if (all is not [.., { IsOpen: true }])
        {
            JobGeneration opened = new(
                History.NextGeneration(all.LastOrDefault().Id),
                before.Start,
                JobGeneration.Unbounded,
                IsRestored: false
            );
            all =
            [
                .. all.Where((one, i) => i == 0 || Offset.Max(one.Below, state.Cursors.Released.End) > Offset.Max(one.From, History.Floor)),
                opened,
            ];
            state.Cursors.SetGenerations(group, all);
        }

        return (all[0].Id, all[^1].Id);
    }
}
