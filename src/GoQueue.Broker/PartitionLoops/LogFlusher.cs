using GoQueue.Broker.Journaling;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Journal;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Makes a partition's appends durable according to the topic's flush mode. Runs on the partition loop.</summary>
internal sealed class LogFlusher(
    PartitionLoop loop,
    PartitionLog partitionLog,
    PartitionFold fold,
    PartitionInbox inbox,
    PublishTracer tracer,
    BrokerEnvironment environment
)
{
    private readonly JournalLoop journal = environment.Journal!;
    private readonly JournalLink link = partitionLog.Journal!;
    private ITimer? flushTimer;
    private bool isWritingDirectly;

    /// <summary>Whether <see cref="BecomeDurable"/> may leave the flush to the journal. Commands need its result immediately.</summary>
    public bool MayDefer { get; set; }

    /// <summary>Whether the turn must <see cref="Park"/> and call <see cref="BecomeDurable"/> again when it resumes.</summary>
    public bool IsDeferred { get; private set; }

    /// <summary>Chooses between the journal and the segment for the next append.</summary>
    public void BeforeAppend(long bytes, UnixMillis now)
    {
        bool isSmall = IsSmall(bytes);
        link.IsEnabled = isSmall && journal.Accepts() && !partitionLog.WouldRoll(bytes, now);
        inbox.PublishScheduler = link.IsEnabled ? journal : null;
        if (isSmall && !link.IsEnabled && !isWritingDirectly)
        {
            isWritingDirectly = true;
            journal.Policy.BeginDirectWrite();
        }
    }

    /// <summary>Predicts whether the scheduled turn will only append to the journal. Call instead of or before that turn.</summary>
    public bool IsNextTurnJournaled() =>
        !inbox.HasCommands
        && IsSmall(inbox.QueuedBytes)
        && journal.Accepts()
        && !partitionLog.WouldRoll(inbox.QueuedBytes, UnixMillis.From(environment.Time));

    /// <summary>Arranges for the turn to resume after the flush. It may resume on another thread before this method returns.</summary>
    public void Park()
    {
        link.Owner = loop;
        if (link.TrySubmit())
        {
            journal.Wake();
        }
        else
        {
            environment.Committers.Schedule(loop); // flushes the segment, which must not block the journal's turn
        }
    }

    public void EndTurn()
    {
        IsDeferred = false;
        if (isWritingDirectly)
        {
            isWritingDirectly = false;
            journal.Policy.EndDirectWrite();
        }
    }

    /// <summary>Queues a flush of the segment, which releases the partition's journal entries. Thread-safe.</summary>
    public void RequestSegmentFlush() =>
        inbox.Post(() =>
        {
            try
            {
                if (!loop.HasEnded)
                {
                    partitionLog.Flush();
                }
            }
            finally
            {
                journal.SegmentFlushEnded();
            }
        });

    /// <summary>
    /// Flushes according to the topic's flush mode, advances the high watermark, wakes readers and acknowledges publishes.
    /// </summary>
    public void BecomeDurable()
    {
        if (loop.Options.Replica.Has(DeliberateBugs.AckBeforeFlush))
        {
            loop.ApplyEffects(loop.Synchronized.BecameDurable(partitionLog.EndOffset, loop.Now));
        }

        IsDeferred = MayDefer && link.PendingBytes > 0;
        if (IsDeferred)
        {
            return;
        }

        if (loop.Topic.FlushMode == TopicFlushMode.Flush && partitionLog.FlushedOffset < partitionLog.EndOffset)
        {
            long started = environment.Time.GetTimestamp();
            partitionLog.Flush();
            environment.Metrics.Flushed(environment.Time.GetElapsedTime(started));
        }
        else if (loop.Topic.FlushMode == TopicFlushMode.Interval)
        {
            FlushLater();
        }

        tracer.Uncommitted?.Flushed(partitionLog.EndOffset);
        loop.ApplyEffects(loop.Synchronized.BecameDurable(DurableEnd(), loop.Now));
        fold.State.Transactions.Committed(loop.Status.HighWatermark);
        fold.SaveWhenDue(loop.Status.HighWatermark);
    }

    /// <summary>Returns the end of the data that satisfies the topic's flush mode.</summary>
    public Offset DurableEnd() =>
        loop.Topic.FlushMode == TopicFlushMode.Flush
            ? Offset.Max(partitionLog.FlushedOffset, loop.Status.DurableEnd)
            : partitionLog.EndOffset;

    public void Stop() => flushTimer?.Dispose();

    private bool IsSmall(long bytes) => bytes < journal.Journal.Options.DirectBytes && loop.Topic.FlushMode == TopicFlushMode.Flush;

    /// <summary>One timer per partition, armed while there is something to flush (flush mode interval).</summary>
    private void FlushLater()
    {
        if (partitionLog.FlushedOffset == partitionLog.EndOffset || flushTimer is not null)
        {
            return;
        }

        flushTimer = environment.Time.CreateTimer(
            _ =>
                inbox.Post(() =>
                {
                    flushTimer?.Dispose();
                    flushTimer = null;
                    if (!loop.HasEnded)
                    {
                        partitionLog.Flush();
                    }
                }),
            null,
            TimeSpan.FromMilliseconds(loop.Options.Topic.FlushIntervalMillis),
            Timeout.InfiniteTimeSpan
        );
    }
}
