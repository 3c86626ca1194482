using GoQueue.Broker.Cursors;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Runs the jobs of a unique id one at a time. A publish rejects a second job, but a redrive or a delayed message adds its copy without
/// that check. Such a copy waits until the group has ended the earlier jobs of its id. Thread-safe.
/// </summary>
internal sealed class UniqueRunOrder(DeliveryState state)
{
    /// <summary>The backoff of a waiting copy. A tick ends it earlier.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromHours(1);

    /// <summary>Bounds the time for which a search occupies the partition loop.</summary>
    private const int LookupsPerTurn = 64;

    /// <summary>More copies than this lengthen the interval of the reviews.</summary>
    private const int CopiesPerTick = 10_000;

    private readonly Dictionary<Offset, Copy> copies = []; // those that polls have read, until they are settled; guarded by the gate
    private Task reviewing = Task.CompletedTask; // used only by ticks
    private int skippedTicks; // used only by ticks

    /// <summary>The number of copies that wait. Guarded by the gate.</summary>
    public int Blocked { get; private set; }

    /// <summary>An estimate that includes the backoff queue. The caller holds the gate.</summary>
    public long SizeBytes => copies.Count * 160L;

    /// <summary>The caller holds the gate, and has passed the read of the message to <see cref="ExamineAsync"/>.</summary>
    public bool MustWait(Offset message) => Blocked > 0 && copies.TryGetValue(message, out Copy copy) && !copy.Predecessor.IsNone;

    public OffsetRange[] FindWaiting()
    {
        lock (state.Gate)
        {
            return [.. copies.Keys.Where(MustWait).Select(static one => new OffsetRange(one, one.Next))];
        }
    }

    /// <summary>Finds the predecessors of the copies that a poll has read. After an error, the poll must not lease them.</summary>
    public ValueTask<Error> ExamineAsync(FetchResult read)
    {
        List<Copy>? found = null;
        for (int i = 0; state.Policy.SerializesRuns && i < read.Slices.Count; i++)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(read.Slices[i].Span))
            {
                RecordBatchHeader header = new(batch);
                if (!header.IsControl && (header.IsTransactional || DeliveredMessages.TryRead(header, out _)))
                {
                    Collect(batch, ref found);
                }
            }
        }

        if (found is null)
        {
            return default;
        }

        lock (state.Gate)
        {
            found.RemoveAll(one => copies.ContainsKey(one.Offset));
        }

        return ResolveAsync(found);
    }

    /// <summary>Starts a review in the background if one is due. One caller at a time.</summary>
    public void Tick()
    {
        Copy[] known;
        lock (state.Gate)
        {
            if (copies.Count == 0 || !reviewing.IsCompleted || skippedTicks++ < copies.Count / CopiesPerTick)
            {
                return;
            }

            known = [.. copies.Values];
        }

        skippedTicks = 0;
        reviewing = ReviewAsync(known);
        state.Tasks.Observe(reviewing, "reviewing the runs of unique jobs");
    }

    /// <summary>A dead letter has the headers of its job, but is no run.</summary>
    private static void Collect(ReadOnlySpan<byte> batch, ref List<Copy>? found)
    {
        using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
        foreach (Record record in records)
        {
            IdHash id =
                UniqueJob.TokenOf(record) != 0 && RecordId.TryGet(record, out ReadOnlySpan<byte> name) ? IdHash.Of(name)
                : UniqueJob.ScheduleOf(record) is { IsEmpty: false } schedule ? JobKeys.IdOfSchedule(schedule)
                : IdHash.None;
            if (!id.IsNone && DeadLetterHeaders.Of(record).Source is null)
            {
                (found ??= []).Add(new Copy(record.Offset, id, Offset.None));
            }
        }
    }

    private async Task ReviewAsync(Copy[] known)
    {
        Result<GroupCursor?> read = await state.Partition.InspectAsync(stored =>
            stored.Cursors.TryGet(state.Group, out GroupCursor? found) ? found : null
        );
        if (read is { IsOk: true, Value: { } cursor })
        {
            Offset start = state.LogStart;
            Store([.. known.Where(one => HasEnded(one.Offset)).Select(static one => one with { HasEnded = true })]);
            await ResolveAsync([.. known.Where(one => !HasEnded(one.Offset) && !one.Predecessor.IsNone && HasEnded(one.Predecessor))]);

            bool HasEnded(Offset job) => job < start || cursor.IsSettled(job);
        }
    }

    private async ValueTask<Error> ResolveAsync(List<Copy> unknown)
    {
        foreach (Copy[] some in unknown.Chunk(LookupsPerTurn))
        {
            Result<Copy[]> resolved = await JobHistoryReader.QueryAsync(state.Partition.Loop, state.Services.Time, history =>
            {
                state.Services.Image.TryGetGroup(state.Group, out GroupImage? group);
                TopicReader reader = new(group, history.CursorOf(state.Group), IsDeclared: false);
                PendingRuns runs = new(history);
                return Array.ConvertAll(some, one =>
                    reader.Cursor.IsSettled(one.Offset)
                        ? one with
                        {
                            HasEnded = true,
                        }
                        : one with
                        {
                            Predecessor = runs.FindPredecessor(one.Id, one.Offset, reader),
                        }
                );
            });
            if (!resolved.IsOk)
            {
                return resolved.Error;
            }

            Store(resolved.Value);
        }

        return default;
    }

    /// <summary>Ends the backoff of the copies that no longer wait. A stale predecessor only delays its copy until the next review.</summary>
    private void Store(Copy[] changed)
    {
        OffsetSet released = new();
        bool releases = false;
        lock (state.Gate)
        {
            foreach (Copy copy in changed.OrderBy(static one => one.Offset))
            {
                int waited = MustWait(copy.Offset) ? 1 : 0;
                int waits = copy.HasEnded || copy.Predecessor.IsNone ? 0 : 1;
                Blocked += waits - waited;
                copies[copy.Offset] = copy;
                if (copy.HasEnded)
                {
                    copies.Remove(copy.Offset);
                }

                if (waits < waited)
                {
                    released.Add(copy.Offset, copy.Offset.Next);
                    releases = true;
                }
            }

            if (releases)
            {
                state.Leases.EndBackoffs(released);
                state.Wake();
            }
        }
    }

    /// <param name="Predecessor">The last earlier job of the id that is pending, or None.</param>
    private readonly record struct Copy(Offset Offset, IdHash Id, Offset Predecessor)
    {
        public bool HasEnded { get; init; }
    }
}
