using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage;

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
    private ITimer? flushTimer;

    /// <summary>
    /// Flushes according to the topic's flush mode, advances the high watermark, wakes readers and acknowledges publishes.
    /// </summary>
    public void BecomeDurable()
    {
        if (loop.Options.Replica.Has(DeliberateBugs.AckBeforeFlush))
        {
            loop.ApplyEffects(loop.Synchronized.BecameDurable(partitionLog.EndOffset, loop.Now));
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
