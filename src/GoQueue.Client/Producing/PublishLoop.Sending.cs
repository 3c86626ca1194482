using GoQueue.Client.Wire;
using GoQueue.Core;

namespace GoQueue.Client.Producing;

internal sealed partial class PublishLoop
{
    /// <summary>The size limit of one write. Larger writes would delay the responses that are processed between writes.</summary>
    private const int FrameBytesPerWrite = 256 << 10;

    private readonly List<PartitionQueue> recovering = [];
    private readonly List<ProducerBatch> resend = [];
    private ulong lastCorrelation;
    private bool settledSomething;

    /// <summary>Resends each recovering partition's batches once it has no outstanding responses.</summary>
    private void Recover(long now)
    {
        for (int i = recovering.Count - 1; i >= 0; i--)
        {
            PartitionQueue partition = recovering[i];
            InFlightWindow window = partition.Window;
            if (partition.IsRefreshing || now < partition.RetryAt)
            {
                continue;
            }

            PublishLink link = LinkOf(partition);
            if (window.Outstanding > 0 || (window.NeedsIdentity && !window.TryIdentify(IdentityFor(partition))))
            {
                continue;
            }

            if (!link.CanWrite)
            {
                link.IsWanted = true;
                continue;
            }

            resend.Clear();
            window.Recover(resend);
            foreach (ProducerBatch batch in resend)
            {
                AddFrame(link, batch, now);
            }

            if (!window.IsRecovering)
            {
                recovering.RemoveAt(i);
                Schedule(partition);
            }
        }
    }

    /// <summary>Takes new batches from the partitions that have some, one partition after the other, until the writes are full.</summary>
    private void SendReady(long now)
    {
        foreach (PublishLink link in links.Values)
        {
            while (link.CanWrite && link.Blocked.TryDequeue(out PartitionQueue? waited))
            {
                ready.Enqueue(waited);
            }
        }

        for (int looks = ready.Count; looks > 0 && ready.TryDequeue(out PartitionQueue? partition); looks--)
        {
            partitions.Add(partition);
            PublishLink link = LinkOf(partition);
            if (!link.CanWrite || link.Frames.Length >= FrameBytesPerWrite)
            {
                link.IsWanted = true;
                link.Blocked.Enqueue(partition);
                continue;
            }

            partition.ClearScheduled(); // Clear before sending, so that later messages schedule the partition again.
            if (!SendFrom(partition, link, now))
            {
                Schedule(partition);
            }
        }
    }

    /// <summary>Sends a partition's batches. Returns false if the write is full and the partition may have more.</summary>
    private bool SendFrom(PartitionQueue partition, PublishLink link, long now)
    {
        InFlightWindow window = partition.Window;
        if (context.Transaction is { } transaction)
        {
            window.Join(transaction.Identity);
            if (window.HasGap)
            {
                brokenBy ??= new GoQueueException(
                    ErrorCode.OutOfOrderSequence,
                    "part of the transaction was not stored; the transaction can only be aborted"
                );
                signal.Set();
                return true;
            }
        }
        else if (now - partition.LastDeliveryAt > ForgottenAfter.Ticks)
        {
            window.ForgetConfirmation();
        }

        if (window.NeedsIdentity && !window.TryIdentify(IdentityFor(partition)))
        {
            unidentified.Add(partition);
            return true;
        }

        while (window.CanSendNew)
        {
            if (link.Frames.Length >= FrameBytesPerWrite)
            {
                return false;
            }

            if (partition.Take(evenOpen: context.Options.Linger == TimeSpan.Zero && !context.HoldsDrafts) is not { } batch)
            {
                return true;
            }

            window.Send(batch);
            AddFrame(link, batch, now);
        }

        return true; // a response will free the window and reschedule the partition
    }

    private void AddFrame(PublishLink link, ProducerBatch batch, long now)
    {
        PartitionQueue partition = batch.Partition;
        ulong correlation = ++lastCorrelation;
        link.Outstanding.Add(correlation, batch);
        batch.SentAt = now;
        ReadOnlySpan<byte> bytes = batch.Bytes;
        PublishRequestFrame frame = new(correlation, partition.TopicBytes, partition.Index, context.Options.Acks, batch.KnownPartitions);
        link.Frames.Advance(frame.Write(link.Frames.GetSpan(frame.MaxSize(bytes.Length)), bytes));
        context.Counters.Sent(bytes.Length, batch.Attempts > 1);
    }

    /// <summary>True when something was written.</summary>
    private bool WriteFrames()
    {
        bool wrote = false;
        foreach (PublishLink link in links.Values)
        {
            if (link.Frames.Length > 0 && link.CanWrite)
            {
                link.Call!.Write(link.Frames.TakeWritten());
                wrote = true;
            }
        }

        return wrote;
    }
}
