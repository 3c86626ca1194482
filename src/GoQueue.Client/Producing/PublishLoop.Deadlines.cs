using GoQueue.Core;

namespace GoQueue.Client.Producing;

internal sealed partial class PublishLoop
{
    /// <summary>
    /// The idle time after which the client assumes that its producer state may have expired. It is far below the broker's one day (I3).
    /// </summary>
    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan LeaderCheckDelay = TimeSpan.FromSeconds(2);

    private long nextCheck;

    private void CloseLingering(long now)
    {
        long linger = context.Options.Linger.Ticks;
        while (
            lingering.TryPeek(out ProducerBatch? draft)
            && (draft.IsClosed || now >= draft.CreatedAt + linger || draft.Partition.EndsLingering)
            && lingering.TryDequeue(out _)
        )
        {
            partitions.Add(draft.Partition);
            draft.Partition.LingerEnded(draft);
        }
    }

    /// <summary>
    /// Fails batches that exceed the delivery timeout and aborts unresponsive connections. Runs periodically, so a deadline is accurate to
    /// 5% of its length or one second, whichever is less.
    /// </summary>
    private void CheckDeadlines(long now)
    {
        if (now < nextCheck || !HasWork)
        {
            return;
        }

        nextCheck = now + CheckInterval;
        TakeNewPartitions();
        long delivery = context.Options.DeliveryTimeout.Ticks;
        foreach (PartitionQueue partition in partitions)
        {
            InFlightWindow window = partition.Window;
            while (window.Batches.Count > 0 && now - window.Batches[0].CreatedAt >= delivery)
            {
                ProducerBatch batch = window.Batches[0];
                GoQueueException late = TooLate(batch);
                window.Abandon(batch);
                Fail(batch, late);
            }

            while (partition.TakeOlderThan(now - delivery + 1) is { } batch)
            {
                Fail(batch, TooLate(batch));
            }

            CheckResponseTimeout(partition, now);
            if (window.IsRecovering)
            {
                StartRecovery(partition);
            }
            else
            {
                Schedule(partition);
            }
        }
    }

    private void CheckResponseTimeout(PartitionQueue partition, long now)
    {
        foreach (ProducerBatch batch in partition.Window.Batches)
        {
            if (batch.IsOutstanding && now - batch.SentAt >= LeaderCheckDelay.Ticks)
            {
                // The leader may be hung. Check with another node whether it has been replaced.
                context.Catalog.Avoid(partition.Link!.Address);
                RefreshLeader(partition);
            }

            if (batch.IsOutstanding && now - batch.SentAt >= context.Client.RequestTimeout.Ticks)
            {
                partition.Link!.Call?.Break(
                    new GoQueueException(
                        ErrorCode.Timeout,
                        $"a batch to partition {batch.Partition.Index} of topic '{batch.Partition.Topic}' got no response within {context.Client.RequestTimeout.TotalSeconds} s"
                    )
                );
                return;
            }
        }
    }

    private GoQueueException TooLate(ProducerBatch batch)
    {
        PartitionQueue partition = batch.Partition;
        string outcome =
            batch.IsOutstanding || batch.MayBeStored
                ? $"they were sent {batch.Attempts} times and may have been stored"
                : "they were not stored";
        string problem =
            partition.LastProblem.Code != ErrorCode.None ? $"; the last response was {partition.LastProblem}"
            : lastFailure is not null ? $"; the last error was {ErrorCodes.Name(lastFailure.Code)}: {lastFailure.Detail}"
            : "";
        return new GoQueueException(
            ErrorCode.Timeout,
            $"{batch.Count} messages to partition {partition.Index} of topic '{partition.Topic}' were not acknowledged within {context.Options.DeliveryTimeout.TotalSeconds} s; {outcome}{problem}"
        );
    }

    private long CheckInterval =>
        Math.Clamp(
            Math.Min(context.Options.DeliveryTimeout.Ticks, context.Client.RequestTimeout.Ticks) / 20,
            TimeSpan.TicksPerMillisecond * 10,
            TimeSpan.TicksPerSecond
        );

    /// <summary>Arms the timer for the next deadline. Returns false if work is already due.</summary>
    private bool ArmTimer(long now)
    {
        long due = long.MaxValue;
        if (HasWork)
        {
            due = Math.Max(nextCheck, now + 1);
            foreach (PublishLink link in links.Values)
            {
                due = link is { Call: null, IsWanted: true } ? Math.Min(due, Math.Max(link.ConnectAt, now + 1)) : due;
            }

            due = LacksIdentity ? Math.Min(due, Math.Max(identityAt, now + 1)) : due;
        }

        foreach (PartitionQueue partition in recovering)
        {
            if (partition.Window.Outstanding == 0 && partition.RetryAt > now)
            {
                due = Math.Min(due, partition.RetryAt);
            }
        }

        Volatile.Write(ref lingerWatched, 0); // Clear before peeking, so that a later batch sets the signal.
        Interlocked.MemoryBarrier();
        if (lingering.TryPeek(out ProducerBatch? draft))
        {
            Volatile.Write(ref lingerWatched, 1);
            due = Math.Min(due, draft.CreatedAt + context.Options.Linger.Ticks);
            if (due <= now || draft.IsClosed || draft.Partition.EndsLingering)
            {
                return false;
            }
        }

        // Round up: timers truncate to whole milliseconds, so a shorter delay would cause a busy loop.
        timer.Change(
            due == long.MaxValue
                ? Timeout.InfiniteTimeSpan
                : TimeSpan.FromMilliseconds(Math.Ceiling(TimeSpan.FromTicks(due - now).TotalMilliseconds)),
            Timeout.InfiniteTimeSpan
        );
        return true;
    }
}
