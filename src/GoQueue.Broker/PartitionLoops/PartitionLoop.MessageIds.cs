using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.MessageIds;
using GoQueue.Replication;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Repeats of messages, recognised by their ids: judged in the turn that appends, against everything that is in the log or before them in their group.</summary>
internal sealed partial class PartitionLoop
{
    /// <summary>Of so many ids the filters are asked at once.</summary>
    private const int FilteredAtOnce = 256;

    private readonly List<RepeatedMessage> repeats = []; // of the batch that is judged
    private readonly RecordBatchRewriter withoutRepeats = new();

    /// <summary>Ids that are remembered for a topic without a window, or whose window is over, are forgotten by a record, here and on every other replica.</summary>
    private void ForgetIds(UnixMillis now)
    {
        if (Status.Role == ReplicaRole.Leader && fold.State.MessageIds.MarkAtRest(now, Topic.DeduplicationWindowMillis) is { } mark)
        {
            CommitApart(mark);
        }
    }

    /// <summary>Before a group that begins with this batch.</summary>
    private void MarkIds(PublishOperation next)
    {
        if (IsIdMarkDue(next))
        {
            CommitApart(fold.State.MessageIds.WriteMark(UnixMillis.From(time), Topic.DeduplicationWindowMillis));
        }
    }

    /// <summary>The batch is to be judged by a window, or in a bucket of time, that has not begun in the log.</summary>
    private bool IsIdMarkDue(PublishOperation next) => IsToBeJudged(next) && fold.State.MessageIds.IsMarkDue(UnixMillis.From(time), Topic.DeduplicationWindowMillis);

    private bool IsToBeJudged(PublishOperation operation) =>
        operation.Ids is { HasAny: true } && Topic.DeduplicationWindowMillis > 0 && MessageIdPart.IsJudged(new RecordBatchHeader(operation.Batch.Span));

    /// <summary>
    /// Leaves the repeats out of a batch that is about to be appended, and remembers the ids of the others. False when nothing is to be written: then it waits for its first attempt, or is answered. A batch
    /// of an idempotent producer is written without messages too, because its sequence has to go on.
    /// </summary>
    private bool TakeIds(PublishOperation operation, Offset end)
    {
        repeats.Clear();
        if (operation.Ids is { HasAny: true } && new RecordBatchHeader(operation.Batch.Span).IsTransactional)
        {
            return TakeTransactionIds(operation, end);
        }

        if (!IsToBeJudged(operation))
        {
            return true;
        }

        MessageIdPart ids = fold.State.MessageIds;
        if (ids.WindowMillis == 0)
        {
            metrics.PublishRefused(ErrorCode.DiskFull);
            operation.Complete(PublishReceipt.Refused(ErrorCode.DiskFull,
                $"not enough disk space to store the message ids of partition {Partition}"));
            return false;
        }

        int firstLive = ids.FirstLive(UnixMillis.From(time));
        PendingFiles files = fold.Files.Of(MessageIdPart.SectionNumber)!;
        ReadOnlySpan<IdHash> hashes = operation.Ids!.Hashes;
        Span<bool> isPerhapsInFiles = stackalloc bool[FilteredAtOnce];
        for (int i = 0; i < hashes.Length; i++)
        {
            if (i % FilteredAtOnce == 0)
            {
                ReadOnlySpan<IdHash> some = hashes.Slice(i, Math.Min(FilteredAtOnce, hashes.Length - i));
                ids.Prefetch(some);
                AskFilters(files, some, isPerhapsInFiles);
            }

            if (hashes[i].IsNone)
            {
                continue;
            }

            bool goesWithNext = hashes[i] == IdHash.OfNext;
            KnownMessage? known = goesWithNext ? Find(ids, files, hashes[i + 1], firstLive) : FindInMemory(ids, hashes[i], firstLive) ?? (isPerhapsInFiles[i % FilteredAtOnce] ? FindInFiles(ids, files, hashes[i], firstLive) : null);
            if (known is { } first)
            {
                repeats.Add(new RepeatedMessage(i, first.Offset, first.Timestamp));
            }
            else if (!goesWithNext)
            {
                ids.Add(hashes[i], end + i);
            }
        }

        return LeaveOutRepeats(operation, hashes.Length);
    }

    /// <summary>As <see cref="TakeIds"/>, once it is known which messages are repeats.</summary>
    private bool LeaveOutRepeats(PublishOperation operation, int count)
    {
        if (repeats.Count == 0)
        {
            return true;
        }

        metrics.MessagesRepeated(repeats.Count);
        if (repeats.Count < count || new RecordBatchHeader(operation.Batch.Span).BaseSequence >= 0)
        {
            operation.Replace(WithoutRepeats(operation.Batch.Span));
            return true;
        }

        operation.Receipt = new PublishReceipt(default, repeats[0].Offset, repeats.Max(static repeat => repeat.Timestamp), 0, Topic.FlushMode == TopicFlushMode.Flush) { Repeats = [.. repeats] };
        operation.WaitsFor = repeats.Max(static repeat => repeat.Offset).Next;
        ordered.Add(operation);
        return false;
    }

    /// <summary>
    /// The keys of the messages are elsewhere by now. If all were stored here before, they are answered like the first time; the refusal names those that were. A producer that counts its messages for each
    /// partition has to send them again there.
    /// </summary>
    private void RefuseUnlessRepeated(PublishOperation operation, Error misplaced)
    {
        RecordBatchHeader header = new(operation.Batch.Span);
        RepeatedMessage[]? stored = header.BaseSequence < 0 && !header.IsTransactional ? RepeatsOf(operation, new Offset(long.MaxValue / 2)) : null;
        if (stored?.Length == header.RecordCount)
        {
            LeaveOutRepeats(operation, stored.Length);
            return;
        }

        metrics.PublishRefused(misplaced.Code);
        operation.Complete(new PublishReceipt(misplaced, Offset.None, UnixMillis.None, 0, Flushed: false) { Repeats = stored });
    }

    /// <summary>Of the batch that was judged last; null when it had none.</summary>
    /// <param name="stored">Where it begins, and its time: that of a message which the same batch repeats.</param>
    private RepeatedMessage[]? TakeRepeats(Offset stored, UnixMillis timestamp)
    {
        for (int i = 0; i < repeats.Count; i++)
        {
            repeats[i] = repeats[i].Offset < stored ? repeats[i] : repeats[i] with { Timestamp = timestamp };
        }

        return repeats.Count == 0 ? null : [.. repeats];
    }

    /// <summary>Of a batch that an idempotent producer sent again: its first attempt left out the messages whose ids lie before it.</summary>
    private RepeatedMessage[]? RepeatsOf(PublishOperation operation, Offset stored)
    {
        repeats.Clear();
        if (!IsToBeJudged(operation))
        {
            return null;
        }

        MessageIdPart ids = fold.State.MessageIds;
        int firstLive = ids.FirstLive(UnixMillis.From(time));
        PendingFiles files = fold.Files.Of(MessageIdPart.SectionNumber)!;
        ReadOnlySpan<IdHash> hashes = operation.Ids!.Hashes;
        for (int i = 0; i < hashes.Length; i++)
        {
            IdHash id = hashes[i] == IdHash.OfNext ? hashes[i + 1] : hashes[i];
            if (!id.IsNone && Find(ids, files, id, firstLive) is { } first && first.Offset < stored + i)
            {
                repeats.Add(new RepeatedMessage(i, first.Offset, first.Timestamp));
            }
        }

        return repeats.Count == 0 ? null : [.. repeats];
    }

    /// <summary>Rules out nearly every new id before one of them is looked for.</summary>
    private void AskFilters(PendingFiles files, ReadOnlySpan<IdHash> ids, Span<bool> isPerhapsThere)
    {
        Span<long> keys = stackalloc long[FilteredAtOnce];
        for (int i = 0; i < ids.Length; i++)
        {
            keys[i] = ids[i].Low;
        }

        isPerhapsThere.Clear();
        try
        {
            files.MayHold(keys[..ids.Length], isPerhapsThere);
        }
        catch (DamagedPendingException damage)
        {
            PendingIsDamaged(damage);
            isPerhapsThere.Fill(true); // the other files may have some of them
        }
    }

    private KnownMessage? Find(MessageIdPart ids, PendingFiles files, IdHash id, int firstLive) => FindInMemory(ids, id, firstLive) ?? FindInFiles(ids, files, id, firstLive);

    private KnownMessage? FindInMemory(MessageIdPart ids, IdHash id, int firstLive) =>
        ids.Find(id, firstLive) is { } known && !(options.Replica.Has(DeliberateBugs.ForgetMessageIds) && known.Offset < partitionLog.Epochs.Entries[^1].StartOffset) ? known : null;

    private KnownMessage? FindInFiles(MessageIdPart ids, PendingFiles files, IdHash id, int firstLive)
    {
        try
        {
            return files.MayHold(id.Low) && files.Find(ids.KeysOf(id, firstLive)) is { } value ? IdKeys.Read(value.Span) : null;
        }
        catch (DamagedPendingException damage)
        {
            PendingIsDamaged(damage); // others hold it: one of them leads soon. Without others what the file held is not recognised any more
            return null;
        }
    }

    private SharedBuffer WithoutRepeats(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
        Invariant.Check(error is null, "a batch was checked before it is judged");
        withoutRepeats.Begin(batch);
        int next = 0;
        foreach (Record record in reader)
        {
            if (next < repeats.Count && repeats[next].Index == record.OffsetDelta)
            {
                next++;
                continue;
            }

            withoutRepeats.Keep(record);
        }

        return withoutRepeats.Build();
    }
}
